package web

import (
	"cmp"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	dto "github.com/prometheus/client_model/go"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// observed returns a node's server and metrics after one observation of each kind.
func observed(t *testing.T) (*Server, *Metrics) {
	t.Helper()
	node, cluster := serving(t)
	poll(cluster, "no route to host")
	node.state = cluster.Store().State()
	server, metrics := newTestServer(t, node, after(time.Minute))
	metrics.ObserveRequest(Request{Route: "items", Environment: "development", Collection: "roads", Method: "GET", Status: 200, Duration: 3 * time.Millisecond})
	metrics.ObserveRequest(Request{Route: "items", Environment: "development", Collection: "roads", Method: "GET", Status: 200, Aborted: true})
	metrics.ObservePoll("main", "", 3*time.Millisecond)
	metrics.ObservePoll("main", "repository_unavailable", time.Second)
	metrics.ObserveFetch("main", "", 30*time.Millisecond)
	columns := func() ColumnIndexes { return ColumnIndexes{Open: 3, Bytes: 24_000, Pending: 2, Built: 4, Failed: 1} }
	for _, c := range []prometheus.Collector{
		NewGroupCollector(testGroup), NewMachineCollector(testMachine()), NewBackupCollector(testBackups), NewColumnCollector(columns),
	} {
		if err := metrics.Register(c); err != nil {
			t.Fatal(err)
		}
	}
	return server, metrics
}

// notified returns the metrics of notifications when one was delivered and one has waited for a minute.
func notified(t *testing.T) *prometheus.Registry {
	t.Helper()
	cluster := admintest.New(t)
	cluster.Notify(&pb.NotificationValue{Name: "chat", Type: "teams", Url: "${HOOK}"})
	for range 2 {
		cluster.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "r"}}})
		cluster.Call(&pb.Payload{Command: &pb.Payload_Resume{Resume: &pb.ResumeCommand{All: true}}})
	}
	for e := range cluster.Store().State().Undelivered("chat") {
		cluster.Lead(&pb.Payload{Command: &pb.Payload_RecordDelivery{RecordDelivery: &pb.RecordDelivery{
			Target: "chat", First: e.Number, Last: e.Number, Step: pb.DeliveryStep_DELIVERY_STEP_DELIVERED,
		}}})
		break
	}
	registry := prometheus.NewPedanticRegistry()
	now := func() time.Time { return admintest.Epoch.Add(time.Minute) }
	if err := registry.Register(newNotificationCollector(&testNode{state: cluster.Store().State(), contact: leading()}, now)); err != nil {
		t.Fatal(err)
	}
	return registry
}

func TestNotificationMetrics(t *testing.T) {
	want := `
# HELP honua_notification_lag_seconds Age of the oldest event not yet delivered to a target; 0 if there is none.
# TYPE honua_notification_lag_seconds gauge
honua_notification_lag_seconds{target="chat"} 60
# HELP honua_notifications_total Notifications by target and result: delivered, refused, skipped, or dropped because the queue was full.
# TYPE honua_notifications_total counter
honua_notifications_total{result="delivered",target="chat"} 1
honua_notifications_total{result="dropped",target="chat"} 0
honua_notifications_total{result="refused",target="chat"} 0
honua_notifications_total{result="skipped",target="chat"} 0
`
	if err := testutil.GatherAndCompare(notified(t), strings.NewReader(want)); err != nil {
		t.Error(err)
	}
}

// A node that replays its log has counters from the past. The test finds the replicated ones by comparing two states.
func TestReplicatedCountersWaitUntilTheNodeHasCaughtUp(t *testing.T) {
	node, cluster := serving(t)
	cluster.Notify(&pb.NotificationValue{Name: "chat", Type: "teams", Url: "${HOOK}"})
	_, metrics := newTestServer(t, node, after(time.Minute))
	counters := func(state *fsm.State, caughtUp bool) (names []string) {
		node.state = state
		node.contact.CaughtUp = caughtUp
		families, err := metrics.gather()
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range families {
			if f.GetType() != dto.MetricType_GAUGE {
				names = append(names, f.GetName())
			}
		}
		return names
	}
	local := counters(fsm.New(), true)
	if got := counters(cluster.Store().State(), false); !slices.Equal(got, local) {
		t.Errorf("before catching up: got %v, want %v", got, local)
	}
	if got := counters(cluster.Store().State(), true); len(got) != len(local)+7 {
		t.Errorf("after catching up: got %v, want seven more than %v", got, local)
	}
}

// OTLP takes a counter without a start time for one that began with the process.
func TestReplicatedCountersStartBeforeTheProcess(t *testing.T) {
	node, cluster := serving(t)
	cluster.Notify(&pb.NotificationValue{Name: "chat", Type: "teams", Url: "${HOOK}"})
	node.state = cluster.Store().State()
	_, metrics := newTestServer(t, node, after(time.Minute))
	families, err := metrics.gather()
	if err != nil {
		t.Fatal(err)
	}
	var fixed []string
	for _, f := range families {
		first := f.GetMetric()[0]
		start := cmp.Or(first.GetCounter().GetCreatedTimestamp(), first.GetHistogram().GetCreatedTimestamp())
		if start != nil && start.AsTime().Format(time.DateOnly) == "2026-01-01" {
			fixed = append(fixed, strings.TrimPrefix(f.GetName(), "honua_"))
		}
	}
	want := []string{
		"gitops_approval_timeout", "gitops_reconciliation_duration", "gitops_reconciliations_failure", "gitops_reconciliations_success",
		"gitops_reconciliations_total", "gitops_rollbacks_total", "notifications_total",
	}
	if !slices.Equal(fixed, want) {
		t.Errorf("these have a fixed start: %v; want %v", fixed, want)
	}
}

// captured returns the metrics of a table whose capture has been held back for a minute.
func captured(t *testing.T) *prometheus.Registry {
	t.Helper()
	cluster := admintest.New(t)
	cluster.HoldCapture()
	registry := prometheus.NewPedanticRegistry()
	now := func() time.Time { return admintest.Epoch.Add(time.Second + time.Minute) }
	if err := registry.Register(newCaptureCollector(&testNode{state: cluster.Store().State(), contact: leading()}, now)); err != nil {
		t.Fatal(err)
	}
	return registry
}

func TestCaptureMetrics(t *testing.T) {
	families, err := captured(t).Gather()
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]float64{}
	for _, f := range families {
		got[strings.TrimPrefix(f.GetName(), "honua_gitops_capture_")] = f.GetMetric()[0].GetGauge().GetValue()
	}
	want := map[string]float64{
		"awaiting_approval": 1, "approval_age_seconds": 60, "removed_features": 40, "failed": 0, "behind_seconds": 60,
		"published_timestamp_seconds": float64(admintest.Epoch.Unix() + 1),
	}
	if !maps.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}

func testBackups() []Backups {
	return []Backups{
		{Interval: time.Hour, LastSuccess: time.Unix(1_800_000_000, 0), Saved: 2, Size: 4096},
		{Upload: true, Interval: time.Hour, LastSuccess: time.Unix(1_700_000_000, 0), Saved: 1, Failed: 1},
	}
}

func TestPollFailingLastsUntilAPollSucceeds(t *testing.T) {
	node, cluster := serving(t)
	server, _ := newTestServer(t, node, after(time.Hour))
	const series = `honua_gitops_poll_failing{branch="main",code="repository_unavailable",environment="development"} 1`
	for _, failure := range []string{"no route to host", ""} {
		poll(cluster, failure)
		node.state = cluster.Store().State()
		if failing := strings.Contains(request(server, http.MethodGet, "/metrics").Body.String(), series); failing != (failure != "") {
			t.Errorf("after a poll with the error %q, failing is %t", failure, failing)
		}
	}
}

// Backups are counted by result, and a recent one in the directory does not hide that the bucket is behind.
func TestBackupMetrics(t *testing.T) {
	want := `
# HELP honua_backup_attempts_total Scheduled backup attempts on this node, uploads too, by result.
# TYPE honua_backup_attempts_total counter
honua_backup_attempts_total{result="failed"} 1
honua_backup_attempts_total{result="saved"} 3
# HELP honua_backup_last_success_timestamp_seconds Unix time of the newest complete backup in this node's directory or in the bucket, whichever is older; 0 if one has none.
# TYPE honua_backup_last_success_timestamp_seconds gauge
honua_backup_last_success_timestamp_seconds 1.7e+09
`
	names := []string{"honua_backup_attempts_total", "honua_backup_last_success_timestamp_seconds"}
	if err := testutil.CollectAndCompare(NewBackupCollector(testBackups), strings.NewReader(want), names...); err != nil {
		t.Error(err)
	}
	if n := testutil.CollectAndCount(NewBackupCollector(func() []Backups { return nil })); n != 0 {
		t.Errorf("a node without backups has %d series", n)
	}
}

// Alert rules and dashboards depend on the names, labels and types of the metrics.
func TestMetricsOfANode(t *testing.T) {
	server, metrics := observed(t)
	answer := request(server, http.MethodGet, "/metrics")
	status200(t, answer)
	var lines []string
	for _, registry := range []prometheus.Gatherer{metrics.registry, delivered(t, rolledBack(t)), notified(t), captured(t), awaitingTest(t)} {
		lines = append(lines, described(t, registry)...)
	}
	slices.Sort(lines)
	compare(t, "metrics.txt", []byte(strings.Join(slices.Compact(lines), "\n")+"\n"))
}

// described lists the program's own metrics with name, labels and type.
func described(t *testing.T, registry prometheus.Gatherer) (lines []string) {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if !strings.HasPrefix(f.GetName(), "honua_") {
			continue
		}
		labels := map[string]bool{}
		for _, m := range f.GetMetric() {
			for _, l := range m.GetLabel() {
				labels[l.GetName()] = true
			}
		}
		var names []string
		for l := range labels {
			names = append(names, l)
		}
		sort.Strings(names)
		lines = append(lines, f.GetName()+"{"+strings.Join(names, ",")+"} "+strings.ToLower(f.GetType().String()))
	}
	return lines
}

// Counters keep their names for scrapers that accept OpenMetrics, which would add _total to names that alert rules use
// without it.
func TestCountersKeepTheirNamesForEveryScraper(t *testing.T) {
	server, _ := observed(t)
	scrape := httptest.NewRequest(http.MethodGet, "/metrics", nil)
	scrape.Header.Set("Accept", "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5")
	answer := httptest.NewRecorder()
	server.Handler().ServeHTTP(answer, scrape)
	if !strings.Contains(answer.Body.String(), "\nhonua_gitops_reconciliations_success{") {
		t.Errorf("%s", answer.Header().Get("Content-Type"))
	}
}

func TestValuesOfTheReplicatedState(t *testing.T) {
	_, metrics := observed(t)
	want := `
# HELP honua_gitops_approval_timeout Deployments whose approval timed out.
# TYPE honua_gitops_approval_timeout counter
honua_gitops_approval_timeout{environment="development"} 0
honua_gitops_approval_timeout{environment="production"} 0
# HELP honua_gitops_deployments_awaiting_approval Deployments awaiting approval.
# TYPE honua_gitops_deployments_awaiting_approval gauge
honua_gitops_deployments_awaiting_approval{environment="development"} 0
honua_gitops_deployments_awaiting_approval{environment="production"} 1
# HELP honua_gitops_deployments_pending Deployments waiting for a deployment window, the end of a pause, or another deployment.
# TYPE honua_gitops_deployments_pending gauge
honua_gitops_deployments_pending{environment="development"} 0
honua_gitops_deployments_pending{environment="production"} 0
# HELP honua_gitops_oldest_pending_approval_age_seconds Longest time that a deployment has been awaiting approval; 0 if none is.
# TYPE honua_gitops_oldest_pending_approval_age_seconds gauge
honua_gitops_oldest_pending_approval_age_seconds{environment="development"} 0
honua_gitops_oldest_pending_approval_age_seconds{environment="production"} 58
# HELP honua_gitops_reconciliations_success Reconciliation attempts that succeeded.
# TYPE honua_gitops_reconciliations_success counter
honua_gitops_reconciliations_success{environment="development"} 2
honua_gitops_reconciliations_success{environment="production"} 1
# HELP honua_gitops_served_activation_index Activation index that a node is known to serve.
# TYPE honua_gitops_served_activation_index gauge
honua_gitops_served_activation_index{environment="development",node="n1"} 1
# HELP honua_raft_is_leader 1 on the leader, 0 on other nodes.
# TYPE honua_raft_is_leader gauge
honua_raft_is_leader 1
# HELP honua_git_errors_total Failed Git polls and fetches, by error code.
# TYPE honua_git_errors_total counter
honua_git_errors_total{branch="main",code="repository_unavailable",operation="poll"} 1
`
	var names []string
	for line := range strings.Lines(want) {
		if name, ok := strings.CutPrefix(line, "# TYPE "); ok {
			names = append(names, strings.Fields(name)[0])
		}
	}
	if err := testutil.GatherAndCompare(metrics.registry, strings.NewReader(want), names...); err != nil {
		t.Error(err)
	}
}

func TestDurationsAreCumulativeSeconds(t *testing.T) {
	cluster := admintest.New(t)
	id := cluster.Create("development", "roads")
	cluster.Stage("development", id)
	cluster.Advance(3 * time.Second)
	cluster.Finish("development")
	node := &testNode{state: cluster.Store().State(), contact: leading()}
	metrics := prometheus.NewPedanticRegistry()
	if err := metrics.Register(newDeploymentCounters(node)); err != nil {
		t.Fatal(err)
	}
	families, err := metrics.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() != "honua_gitops_reconciliation_duration" {
			continue
		}
		for _, m := range f.GetMetric() {
			if m.GetLabel()[0].GetValue() != "development" || m.GetLabel()[1].GetValue() != "success" {
				continue
			}
			h := m.GetHistogram()
			if h.GetSampleCount() != 1 || h.GetSampleSum() != 3 {
				t.Errorf("%d samples, %v s", h.GetSampleCount(), h.GetSampleSum())
			}
			for _, b := range h.GetBucket() {
				if want := uint64(truth(b.GetUpperBound() >= 3)); b.GetCumulativeCount() != want {
					t.Errorf("bucket %v holds %d", b.GetUpperBound(), b.GetCumulativeCount())
				}
			}
			return
		}
	}
	t.Error("no histogram")
}

// Every name follows the conventions of Prometheus, except those that existing alert rules use.
func TestMetricsLint(t *testing.T) {
	_, metrics := observed(t)
	problems, err := testutil.GatherAndLint(metrics.registry)
	if err != nil {
		t.Fatal(err)
	}
	prescribed := []string{"honua_gitops_reconciliations_success", "honua_gitops_reconciliations_failure", "honua_gitops_approval_timeout"}
	for _, p := range problems {
		if !slices.Contains(prescribed, p.Metric) || !strings.Contains(p.Text, "_total") {
			t.Errorf("%s: %s", p.Metric, p.Text)
		}
	}
}

// The number of series stays limited for an environment with very many layers.
func TestCollectionsAreBounded(t *testing.T) {
	_, metrics := observed(t)
	for i := range 2 * countedCollections {
		metrics.ObserveRequest(Request{Collection: strings.Repeat("x", i+1), Status: 200})
	}
	if n := testutil.CollectAndCount(metrics.requests.collection); n != countedCollections+1 {
		t.Errorf("%d series", n)
	}
}

func TestSeriesOfDeletedLayersMakeRoomForNewOnes(t *testing.T) {
	node, _ := serving(t)
	deleted := false
	metrics, err := NewMetrics(MetricsConfig{
		Node: node, HasLayer: func(environment, id string) bool { return !deleted || (environment == "production" && id == "0") },
	})
	if err != nil {
		t.Fatal(err)
	}
	for i := range countedCollections {
		metrics.ObserveRequest(Request{Environment: "production", Collection: strconv.Itoa(i), Status: 200})
	}
	metrics.ObserveRequest(Request{Environment: "staging", Collection: "0", Status: 404})
	for _, want := range []int{countedCollections + 1, 1} {
		if _, err := metrics.gather(); err != nil {
			t.Fatal(err)
		}
		if n := testutil.CollectAndCount(metrics.requests.collection); n != want {
			t.Errorf("%d series, want %d", n, want)
		}
		deleted = true
	}
	metrics.ObserveRequest(Request{Environment: "production", Collection: "new", Status: 200})
	for _, id := range []string{"0", "new"} {
		if n := testutil.ToFloat64(metrics.requests.collection.WithLabelValues("production", id, "200")); n != 1 {
			t.Errorf("layer %s has %v requests, want 1", id, n)
		}
	}
}

// A freeze is shown for every environment, a hold only for its own.
func TestPausedAndHeld(t *testing.T) {
	cluster := admintest.New(t)
	id := cluster.Create("production", "roads")
	cluster.Call(&pb.Payload{Command: &pb.Payload_Reject{Reject: &pb.RejectCommand{DeploymentId: id, Reason: "r"}}})
	cluster.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "r"}}})
	collector := newDeploymentCollector(&testNode{state: cluster.Store().State(), contact: leading()}, after(0))
	want := `
# HELP honua_gitops_holds Versions that are set aside.
# TYPE honua_gitops_holds gauge
honua_gitops_holds{environment="development"} 0
honua_gitops_holds{environment="production"} 1
# HELP honua_gitops_paused 1 while the environment is paused, or all of them are.
# TYPE honua_gitops_paused gauge
honua_gitops_paused{environment="development"} 1
honua_gitops_paused{environment="production"} 1
`
	if err := testutil.CollectAndCompare(collector, strings.NewReader(want), "honua_gitops_holds", "honua_gitops_paused"); err != nil {
		t.Error(err)
	}
}

func TestFifthScrapeIsToldToComeBack(t *testing.T) {
	_, metrics := observed(t)
	entered := make(chan struct{})
	release := make(chan struct{})
	if err := metrics.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "slow"}, func() float64 {
		entered <- struct{}{}
		<-release
		return 0
	})); err != nil {
		t.Fatal(err)
	}
	handler := metrics.Handler()
	scrape := func(status int, retryAfter string) {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil))
		if w.Code != status || w.Header().Get("Retry-After") != retryAfter {
			t.Errorf("%d with %v, want %d", w.Code, w.Header(), status)
		}
	}
	var scrapes sync.WaitGroup
	for range 4 {
		scrapes.Go(func() { scrape(http.StatusOK, "") })
		wait.Receive(t, entered)
	}
	scrape(http.StatusServiceUnavailable, "2")
	close(release)
	wait.Done(t, scrapes.Wait)
}
