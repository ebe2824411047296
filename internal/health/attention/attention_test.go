package attention

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const failed = pb.DeploymentState_DEPLOYMENT_STATE_FAILED

func healthy(id string) Node { return Node{Server: &pb.Server{Id: id, Healthy: true}} }

// running returns a cluster in which only its environments can need attention.
func running(environments ...Environment) Cluster {
	return Cluster{
		Status: &pb.GetStatusResponse{NodeId: "n1", LeaderId: "n1", HasQuorum: true},
		Nodes:  []Node{healthy("n1")}, Environments: environments,
	}
}

// wantEntries matches each entry, written as "code|subject|message|remedy", with a pattern. It also checks that
// the input stays as it was.
func wantEntries(t *testing.T, c Cluster, patterns ...string) {
	t.Helper()
	input := fmt.Sprintf("%+v", c)
	var got []string
	for _, e := range Entries(c) {
		got = append(got, strings.Join([]string{e.GetCode(), e.GetSubject(), e.GetMessage(), e.GetRemedy()}, "~"))
	}
	if after := fmt.Sprintf("%+v", c); after != input {
		t.Errorf("Entries changed its input from\n%s\nto\n%s", input, after)
	}
	matches := func(line, pattern string) bool {
		return regexp.MustCompile("^" + strings.ReplaceAll(pattern, "|", "~")).MatchString(line)
	}
	if !slices.EqualFunc(got, patterns, matches) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(patterns, "\n"))
	}
}

func TestLeadership(t *testing.T) {
	wantEntries(t, running())
	wantEntries(t, Cluster{Status: &pb.GetStatusResponse{NodeId: "n1"}}, `no_cluster|.*BootstrapExpect`)
	wantEntries(t, Cluster{Status: &pb.GetStatusResponse{NodeId: "n1", ClusterId: "c1"}}, `node_starting|.*n1 is starting|ask again`)
	wantEntries(t, Cluster{Status: &pb.GetStatusResponse{LeaderId: "n1", Quorum: 2}, Nodes: []Node{healthy("n1")}}, `no_leader|.*until 2 voters`)

	waiting := Cluster{Status: &pb.GetStatusResponse{NodeId: "n1", WaitsFor: "no space"}, Nodes: []Node{healthy("n1"), healthy("n2")}}
	waiting.Nodes[1].Problems = []health.Finding{{Code: health.DiskNotWritable.Code}}
	wantEntries(t, waiting, `node_waiting|n1|no space`, `node_disk|n2|`)
	waiting.Nodes[0].Problems = waiting.Nodes[1].Problems
	wantEntries(t, waiting, `node_disk|n1, n2|`)
}

func TestUnfinishedUpgrade(t *testing.T) {
	c := running()
	c.Nodes = append(c.Nodes, healthy("n2"))
	c.Status.Format = 4
	c.Nodes[0].Format = 5
	c.Nodes[1].Format = 4
	wantEntries(t, c, `upgrade_unfinished|.*|upgrade n2$`)
	c.Nodes[1].Format = 5
	wantEntries(t, c, `upgrade_unfinished|.*|honua cluster finish-upgrade`)
	c.Status.HasQuorum = false
	wantEntries(t, c, `no_leader`)
}

func TestBackupsAndOverruledSettings(t *testing.T) {
	c := running()
	c.Nodes[0].Backup = &pb.BackupStatus{Directory: "/b", IntervalMs: 1000, LastSuccessMs: 1000}
	c.Now = time.UnixMilli(3000)
	wantEntries(t, c)
	c.Now = time.UnixMilli(3001)
	wantEntries(t, c, `backup_overdue|n1|.*/b.*1970-01-01 00:00:01Z`)
	c.Nodes[0].Backup.LastSuccessMs = 0
	c.Nodes[0].Backup.Kept = 5
	c.Nodes[0].Backup.Keep = 28
	wantEntries(t, c)
	c.Nodes[0].Backup.LimitedByDisk = true
	wantEntries(t, c, `backup_space|n1|only 5 of 28 backups are kept in /b.*Backup.Keep`)
	c.Nodes[0].Backup.Error = "no space"
	c.Nodes[0].OverruledKeys = []string{"a", "b"}
	wantEntries(t, c, `backup_failed|n1|.*no space; there is none yet`, `settings_overruled|n1|.* in a, b|.*restart the node`)
}

func TestNotifications(t *testing.T) {
	c := running()
	c.Notifications = []*pb.Notification{
		{Name: "fine", Waiting: 3},
		{Name: "chat", Waiting: 3, Problem: "busy", SetAside: []*pb.SetAsideEvent{{Problem: "gone"}, {Problem: "not found"}}},
		{Name: "hook", Waiting: 3, Problem: "busy"},
		{Name: "mail", Problem: "1 of 2 recipients did not get it"},
	}
	wantEntries(t, c,
		`notification_failed|chat|chat refused messages: not found|.*retry chat`,
		`notification_failed|hook|messages for hook have waited.*test hook`,
		`notification_failed|mail|the newest message for mail: 1 of 2`)
}

// A dead node, a stopped database, a stopped Git server and a broken file are one entry each, however much they affect.
func TestOneEntryForEachCause(t *testing.T) {
	const refused = "data source unavailable: db:5432: refused"
	readsDatabase := func(layer string) bool { return layer != "wells" }
	c := running()
	c.Nodes = []Node{healthy("n4"), healthy("n3"), healthy("n2"), healthy("n1")}
	n4 := &c.Nodes[0]
	n3 := &c.Nodes[1]
	n2 := &c.Nodes[2]
	n1 := &c.Nodes[3]
	n1.Warnings = []string{"the CA expires"}
	n2.Warnings = []string{"the CA expires"}
	n3.Problems = []health.Finding{{Code: health.NodeDown.Code, Message: "did not answer"}}
	for i := range 12 {
		name := fmt.Sprint("e", i)
		encoded := fmt.Sprintf(`layer roads: data source "db": %s; layer of%d: data source "gis": %[1]s; and 3 more`, refused, i)
		c.Environments = append(c.Environments, Environment{PollErrorCode: "repository_unavailable", Environment: &pb.Environment{
			Name: name, Health: pb.Health_HEALTH_DEGRADED, HealthMessage: "node n1: " + encoded, PollError: "no answer",
			CurrentDeployment: &pb.Deployment{Id: name + "-1", State: failed, ErrorMessage: "environments/" + name + "/metadata.json: ends too early"},
		}})
		n1.Faults = append(n1.Faults, DecodeFaults(name, encoded, readsDatabase)...)
		n4.Behind = append(n4.Behind, name)
	}
	n2.Faults = DecodeFaults("e1", "catalog: wrong digest; layer roads: "+refused+"; layer wells: Database connection failure.csv is gone; data: a.gpkg differs", readsDatabase)
	wantEntries(t, c,
		`node_down|n3|did not answer`,
		`node_behind|n4|.* 7 more environments.*drift e0`,
		`node_warning|n1, n2|the CA expires`,
		`degraded|e0, .* 7 more environments|Degraded on n1, n2, in roads, .* among others: `+refused+`|start the database`,
		`degraded|e1|Degraded on n2: catalog: wrong digest|look at the log`,
		`degraded|e1|Degraded on n2, in wells: .*|correct the data source`,
		`degraded|e1|Degraded on n2: a.gpkg differs|put the same file`,
		`poll_failed|e0, .*cannot be read: no answer.*config check`,
		`deployment_failed|e0, .*ends too early.*deployment show ID`)
}

// The code selects the remedy, whatever the message says.
func TestPollErrorRemedies(t *testing.T) {
	for code, want := range map[string]string{
		gitsync.Code(gitsync.ErrStorage):      `poll_failed|.*free space`,
		gitsync.Code(gitsync.ErrTimeout):      `poll_failed|.*raise the limit`,
		gitsync.Code(gitsync.ErrMemory):       `poll_failed|.*raise the limit`,
		gitsync.Code(gitsync.ErrTransferSize): `poll_failed|.*raise the limit`,
		gitsync.Code(gitsync.ErrConfig):       `poll_failed|a|nothing new is deployed`,
		gitsync.Code(gitsync.ErrTagNotFound):  `poll_failed|a|nothing new is deployed`,
		gitsync.Code(gitsync.ErrAuth):         `poll_failed|.*its credentials`,
		"format_needed":                       `upgrade_unfinished|a|remote: .*|$`,
		"":                                    `upgrade_unfinished|a|remote: .*|$`,
	} {
		e := &pb.Environment{Name: "a", PollError: "remote: GitOps.Limits. " + gitsync.ErrStorage.Error()}
		wantEntries(t, running(Environment{Environment: e, PollErrorCode: code}), want)
	}
}

func TestEnvironmentRules(t *testing.T) {
	pause := &pb.Pause{Actor: "ada", Reason: "holidays"}
	c := running(Environment{Environment: &pb.Environment{
		Name: "a", Health: pb.Health_HEALTH_UNHEALTHY, KeptPrivate: []string{"homes"}, FeedsNotice: "list roads", Pause: pause,
		CurrentDeployment: &pb.Deployment{Id: "a-1", State: failed, ReasonCode: "rollback_failed"},
		Waiting:           []*pb.Deployment{{Id: "a-2", WaitingCode: "gate"}, {Id: "a-3", WaitingCode: "gate_closed", WaitingFor: "waits for b"}},
	}}, Environment{Environment: &pb.Environment{Name: "b", Health: pb.Health_HEALTH_DEGRADED, HealthMessage: "no answer"}})
	c.Freeze = pause
	wantEntries(t, c, `frozen|.*by ada.*holidays.*resume --all`, `unhealthy|a|.*no node says why`, `kept_private|a|.*homes`,
		`unlisted_changes|a|list roads`, `paused|a|.*resume a`, `rollback_failed|a|a-1 failed`, `gate_closed|a|a-3 waits for b`,
		`degraded|b|Degraded: no answer`)
}

// A hold applies to a digest, and so also to later commits with the same files.
func TestHoldOfTheSameFiles(t *testing.T) {
	e := Environment{Environment: &pb.Environment{
		Name: "a", LatestCommit: "2222222222", LatestDigest: "d1",
		Holds: []*pb.Hold{{Digest: "d0", Commit: "9999999999", Reason: "older"}, {Digest: "d1", Commit: "1111111111", Reason: "wrong title"}},
	}}
	wantEntries(t, running(e), `on_hold|a|.*2222222.*1111111.*wrong title.*sync a --lift-hold.*show a`)
	e.LatestDigest = "d2"
	wantEntries(t, running(e))
}

func TestEnvironmentsShareAnEntry(t *testing.T) {
	var all []Environment
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g"} {
		all = append(all, Environment{Environment: &pb.Environment{
			Name: name, LatestCommit: "1111111111", Holds: []*pb.Hold{{Commit: "1111111111", Reason: "failed"}},
			CurrentDeployment: &pb.Deployment{Id: name + "-1", Commit: "1111111111", State: failed, ErrorMessage: "no title"},
		}})
	}
	const pattern = `deployment_failed|%s|the newest commit 1111111 failed: no title|.*sync %s --lift-hold.*show %s$`
	wantEntries(t, running(all[:1]...), fmt.Sprintf(pattern, "a", "a", "a-1"))
	wantEntries(t, running(all[:6]...), fmt.Sprintf(pattern, "a, b, c, d, e and f", "ENVIRONMENT", "ID"))
	wantEntries(t, running(all...), fmt.Sprintf(pattern, "a, b, c, d, e and 2 more environments", "ENVIRONMENT", "ID"))
	if entry := Entries(running(all...))[0]; len(entry.GetEnvironments()) != len(all) || entry.GetDeploymentId() != "a-1" {
		t.Errorf("the fields of a shared entry: %v", entry)
	}
	all[1].CurrentDeployment.ErrorMessage = "no id"
	wantEntries(t, running(all[:2]...), `deployment_failed|a|`, `deployment_failed|b|`)
}

func TestFragileClustersAreReported(t *testing.T) {
	c := running()
	c.Nodes = []Node{healthy("n1"), healthy("n2"), healthy("n3")}
	c.Nodes[0].Voter = true
	c.ShortTerms = 3
	wantEntries(t, c)
	c.Nodes[1].Voter = true
	wantEntries(t, c, `two_voters|cluster|.*|add a third voter`)
	c.Nodes[2].Voter = true
	c.ShortTerms = 18
	wantEntries(t, c, `leader_unstable|cluster|the last 18 leaders`)
}

func TestPlannedLeaderChangesRaiseNoWarning(t *testing.T) {
	times := func(n int, cause string) []*pb.LeaderChange {
		return slices.Repeat([]*pb.LeaderChange{{Cause: cause}}, n)
	}
	for name, test := range map[string]struct {
		shortTerms int
		remembered []*pb.LeaderChange // the newest first
		warns      bool
	}{
		"transfers":                        {11, times(11, "transfer"), false},
		"more transfers than are retained": {40, times(20, "transfer"), false},
		"rolling restarts":                 {11, times(1, "shutdown"), false},
		"a crash after rolling restarts":   {11, slices.Concat(times(1, "exited"), times(1, "shutdown")), false},
		"transfers long after crashes":     {9, slices.Concat(times(9, "transfer"), times(11, "exited")), false},
		"crashes":                          {11, times(2, "exited"), true},
		"crashes long after a transfer":    {9, slices.Concat(times(9, "exited"), times(1, "transfer")), true},
		"a transfer among timeouts":        {10, slices.Concat(times(1, "transfer"), times(9, "silent")), true},
		"handovers because of slow disks":  {9, times(9, "disk"), true},
		"unknown causes":                   {9, times(9, "unknown"), true},
	} {
		t.Run(name, func(t *testing.T) {
			c := running()
			c.ShortTerms = test.shortTerms
			c.Status.LeaderChanges = test.remembered
			if test.warns {
				wantEntries(t, c, `leader_unstable|cluster`)
			} else {
				wantEntries(t, c)
			}
		})
	}
}

func TestDamagedFeaturesAreNotBlamedOnTheDatabase(t *testing.T) {
	o := outage{kind: FaultDatabase, partial: true, environments: []string{"production"}}
	if entry := o.entry().String(); !strings.Contains(entry, "correct or delete these features") {
		t.Error(entry)
	}
}
