package node

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/withdrawal"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/replicator"
)

// rolledBack returns a lab whose stopped node has served two versions and then a rollback, and the state before the rollback.
func rolledBack(t *testing.T) (l *lab, before *fsm.State) {
	l = newLab(t)
	l.caughtUp.Store(true)
	for _, layer := range []string{"roads", "rivers"} {
		l.begin("points.geojson", layer)
		l.activate()
		l.finish()
	}
	before = l.store.State()
	n := l.open()
	stop := l.run(n)
	l.rollBack()
	l.awaitServing(n, 3)
	stop()
	return l, before
}

// labCluster commits a node's proposals in a lab.
type labCluster struct {
	replicator.Cluster
	l *lab
}

func (c labCluster) Propose(_ context.Context, payload *pb.Payload) error {
	return c.l.lead(payload).Err()
}

// rewriteCheckpoint sets a member of standing.json. 0.13 recorded the timeline there.
func rewriteCheckpoint(t *testing.T, member, value string) func(*Config) {
	t.Helper()
	return func(c *Config) {
		files := durable.Files{FS: durable.Disk{}}
		path := c.DataDirectory + "/standing.json"
		var record map[string]any
		if err := files.ReadRecord(path, &record); err != nil {
			t.Fatal(err)
		}
		record[member] = value
		if err := files.WriteRecord(path, record); err != nil {
			t.Fatal(err)
		}
	}
}

// I3. The cluster has lost a rollback that this node has served.
func TestLostActivationIsReportedUnlessItWasGivenUp(t *testing.T) {
	for name, test := range map[string]struct {
		alter    func(*Config)
		reported bool
	}{
		"the same node":    {func(*Config) {}, true},
		"after an upgrade": {func(c *Config) { _ = os.Remove(c.DataDirectory + "/standing.json") }, true},
		"after a rejoin":   {func(c *Config) { c.Incarnation = "i2" }, true},
		"after a recovery": {rewriteCheckpoint(t, "timeline", "before"), true},
		"in a new cluster": {rewriteCheckpoint(t, "clusterId", "lost"), false},
	} {
		t.Run(name, func(t *testing.T) {
			l, before := rolledBack(t)
			l.store = fsm.NewStore(before)
			l.index = before.Index()
			l.alter = func(c *Config) {
				c.Cluster = labCluster{l: l}
				test.alter(c)
			}
			n := l.open()
			defer n.Close()
			if err := n.findLostActivations(t.Context()); err != nil {
				t.Fatal(err)
			}
			if warned := len(n.unreportedWarnings()) > 0; warned != test.reported {
				t.Errorf("the node warns: %t", warned)
			}
			n.reportLostActivations(t.Context())
			l.catchUp(n)

			env := l.environment()
			if env.DecisionLost() != test.reported || (test.reported && !strings.Contains(env.Pause.Reason, "activation 3")) {
				t.Errorf("the pause is %+v", env.Pause)
			}
			if served := n.Serves(); len(served) != 1 || served[0].Digest != env.Active.Digest || n.Rank() != (withdrawal.Rank{}) {
				t.Errorf("the node does not follow the cluster: it serves %+v with the rank %+v", served, n.Rank())
			}
			l.decide("ann", &pb.Payload{Command: &pb.Payload_Resume{Resume: &pb.ResumeCommand{Environment: l.focus}}})
			if pause := l.environment().Pause; pause != nil {
				t.Errorf("after a resume, the pause is %+v", pause)
			}
		})
	}
}

// I3. A node that kept running gets the snapshot of a cluster that has lost its rollback.
func TestRunningNodeReportsALostActivation(t *testing.T) {
	l, before := rolledBack(t)
	l.alter = func(c *Config) { c.Cluster = labCluster{l: l} }
	n := l.open()
	defer l.run(n)()
	l.finish()
	l.begin("points.geojson", "rails")
	l.activate()
	l.awaitServing(n, 4) // so it has passed the check of its start

	l.store.Replace(before)
	l.awaitServing(n, 2)
	ctx, cancel := context.WithTimeout(t.Context(), within)
	defer cancel()
	if _, err := l.store.Until(ctx, func(s *fsm.State) bool { return s.Environment(l.focus).DecisionLost() }); err != nil {
		t.Errorf("the loss is not reported: %v", err)
	}
	if n.Rank() != (withdrawal.Rank{}) {
		t.Errorf("the node keeps the rank %+v", n.Rank())
	}
}

func TestClusterIgnoresTheReportOfAnActivationThatItHas(t *testing.T) {
	l, _ := rolledBack(t)
	active := l.environment().Active
	l.lead(&pb.Payload{Command: &pb.Payload_ReportLostActivation{ReportLostActivation: &pb.ReportLostActivation{
		NodeId: "n1", Environment: l.focus, ActivationIndex: active.Index, DeploymentId: active.DeploymentID, Commit: active.Commit,
	}}})
	if l.environment().DecisionLost() {
		t.Error("the environment is paused")
	}
}

func TestOrdinaryRestartLosesNoActivation(t *testing.T) {
	l, _ := rolledBack(t)
	n := l.open()
	defer n.Close()
	if err := n.findLostActivations(t.Context()); err != nil || len(n.unreportedActivations()) > 0 {
		t.Errorf("the node reports %+v, %v", n.unreportedActivations(), err)
	}
}
