package admin

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// recorded is a Proposer whose first proposals fail.
type recorded struct {
	mu      sync.Mutex
	fail    int
	ids     []string
	denials []*pb.DenialValue
}

func (r *recorded) Propose(_ context.Context, id string, _ int64, _ *pb.Caller, p *pb.Payload) (fsm.Result, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ids = append(r.ids, id)
	if r.fail > 0 {
		r.fail--
		return fsm.Result{}, errors.New("no leader")
	}
	r.denials = append(r.denials, p.GetRecordDenials().GetDenials()...)
	return fsm.Result{}, nil
}

func denialsFor(t *testing.T, r *recorded) (*denials, func()) {
	t.Helper()
	d := newDenials(Config{Proposer: r, Membership: newOneNode(t), Now: time.Now, ClusterTime: time.Now, Logger: slog.New(slog.DiscardHandler)})
	ctx, stop := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { defer close(done); d.run(ctx) }()
	return d, func() { stop(); <-done }
}

func TestFirstDenialOfAKindIsRecordedAndRepeatsAreCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := &recorded{}
		d, stop := denialsFor(t, log)
		eve := Identity{Name: "eve", Authentication: "token", Source: "10.0.0.9:4711"}
		for range 30 {
			d.count(eve, "/Approve", "no")
			d.count(eve, "/Rollback", "no")
			time.Sleep(time.Second)
		}
		time.Sleep(25 * time.Hour) // after a day, it is a first attempt again
		d.count(eve, "/Approve", "no")
		synctest.Wait()
		stop()
		var got []string
		for _, v := range log.denials {
			got = append(got, fmt.Sprintf("%s %s %s %d", v.GetIdentity(), v.GetSource(), v.GetMethod(), v.GetCount()))
		}
		want := []string{"eve 10.0.0.9 /Approve 1", "eve 10.0.0.9 /Rollback 1", "eve 10.0.0.9 various 58", "eve 10.0.0.9 /Approve 1"}
		if !slices.Equal(got, want) {
			t.Errorf("recorded %q, want %q", got, want)
		}
	})
}

func denialPayload(value *pb.DenialValue) *pb.Payload {
	return &pb.Payload{Command: &pb.Payload_RecordDenials{RecordDenials: &pb.RecordDenials{NodeId: "n1", Denials: []*pb.DenialValue{value}}}}
}

// I16. A load balancer spreads one denial a second over three nodes, which write what is due once a minute.
func TestApprovalOutlastsAWeekOfDenials(t *testing.T) {
	names := slices.Sorted(maps.Keys(methods))
	for _, test := range []struct {
		callers    int
		maxRecords uint64
	}{{1, 600}, {1000, 2400}} {
		node := newOneNode(t)
		node.Call(&pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: node.Create("production", "roads")}}})
		now := epoch
		config := Config{Now: func() time.Time { return now }}
		nodes := []*denials{newDenials(config), newDenials(config), newDenials(config)}
		for second := range 7 * 24 * 3600 {
			now = now.Add(time.Second)
			d := nodes[second%3]
			d.count(Identity{Name: strconv.Itoa(second % test.callers)}, names[second%len(names)], strconv.Itoa(second))
			if second%60 < 3 {
				for value := d.next(); value != nil; value = d.next() {
					node.Call(denialPayload(value))
				}
			}
		}
		state := node.Store().State()
		approved := slices.ContainsFunc(slices.Collect(state.Audit(0)), func(r *fsm.AuditRecord) bool { return r.Action == "deployment.approve" })
		if records := state.Meta().AuditSequence; !approved || records > test.maxRecords {
			t.Errorf("%d callers: %d records; the approval is retained: %t", test.callers, records, approved)
		}
		if d := nodes[0]; len(d.callers) > maxDeniedCallers+1 || len(d.firsts) > maxDeniedCallers {
			t.Errorf("%d callers and %d first attempts are in memory", len(d.callers), len(d.firsts))
		}
	}
}

func TestStatusNamesACallerThatKeepsBeingDenied(t *testing.T) {
	for _, test := range []struct {
		scope string
		later time.Duration
		want  string
	}{
		{AllEnvironments, time.Hour, "access was denied repeatedly to script (60 calls)"},
		{AllEnvironments, 2 * time.Hour, ""},
		{"production", 0, ""},
	} {
		viewer := as(Identity{Name: "ada", Authentication: "token", Roles: map[string]Role{test.scope: Viewer}})
		a := serve(t, viewer, func(c *Config) { c.Now = func() time.Time { return epoch.Add(test.later) } })
		for _, value := range []*pb.DenialValue{{Identity: "script", Count: 1}, {Identity: "bob", Count: 3}, {Identity: "script", Count: 59}} {
			a.node.Call(denialPayload(value))
		}
		status, err := a.clusters.GetStatus(t.Context(), &pb.GetStatusRequest{})
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, entry := range status.GetAttention().GetEntries() {
			if entry.GetCode() == "caller_denied" {
				got = entry.GetMessage()
			}
		}
		if got != test.want {
			t.Errorf("%+v: %q", test, got)
		}
	}
}

// A record whose outcome is unknown is repeated with the same request id (I3).
func TestDenialsOutliveALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := &recorded{fail: 3}
		d, stop := denialsFor(t, log)
		d.count(Identity{Name: "eve", Authentication: "token"}, "/Approve", "no")
		time.Sleep(10 * time.Second)
		stop()
		if len(log.denials) != 1 || len(log.ids) != 4 || len(slices.Compact(log.ids)) != 1 {
			t.Errorf("records %v, request ids %v", log.denials, log.ids)
		}
	})
}

// Denied attempts of known callers are recorded in the audit. Those of unknown callers are only counted and logged.
func TestDenialsAreOnRecord(t *testing.T) {
	denied := map[bool]int{}
	count := func(c *Config) { c.Denied = func(known bool) { denied[known]++ } }
	a := serve(t, as(Identity{Name: "eve", Authentication: "token", Roles: map[string]Role{AllEnvironments: Viewer}}), count)
	before := a.node.Store().State().Index()
	for range 3 {
		if _, err := a.environments.PauseEnvironment(t.Context(), &pb.PauseEnvironmentRequest{Environment: "production", Reason: "mine"}); err == nil {
			t.Fatal("a viewer paused")
		}
	}
	state, err := a.node.Store().Wait(t.Context(), before+1)
	if err != nil {
		t.Fatal(err)
	}
	attempts := ""
	for r := range state.Audit(0) {
		if r.Action == "access.denied" && r.Actor == "eve" && r.Object == pb.EnvironmentService_PauseEnvironment_FullMethodName {
			attempts = r.Detail
		}
	}
	if attempts == "" || denied[true] != 3 {
		t.Errorf("on record %q, counted %v", attempts, denied)
	}

	b := serve(t, func(c *Config) { c.Authenticator = identified{err: errors.New("the token has expired")} }, count)
	if _, err := b.environments.ListEnvironments(t.Context(), &pb.ListEnvironmentsRequest{}); err == nil {
		t.Fatal("an expired token was accepted")
	}
	if denied[false] != 1 {
		t.Errorf("counted %v", denied)
	}
}

// A node that stops does not go on trying to put something on record.
func TestDenialsAtTheEnd(t *testing.T) {
	over, cancel := context.WithCancel(t.Context())
	cancel()
	log := &recorded{fail: 1000}
	d := &denials{proposer: log, nodeID: func() string { return "n1" }, now: time.Now, clusterTime: time.Now, logger: slog.New(slog.DiscardHandler)}
	d.record(over, &pb.DenialValue{})
	if len(log.ids) != 1 {
		t.Errorf("%d proposals", len(log.ids))
	}
}

func TestDenialSuggestsARetryWhenGroupsAreUnavailable(t *testing.T) {
	a := serve(t, as(Identity{Name: "olga", Authentication: "oidc", Roles: map[string]Role{AllEnvironments: Viewer}, RolesIncomplete: true}))
	_, err := a.environments.PauseEnvironment(t.Context(), &pb.PauseEnvironmentRequest{Environment: "production", Reason: "mine"})
	if status.Code(err) != codes.Unavailable || !strings.Contains(err.Error(), "try again later") {
		t.Error(err)
	}
}
