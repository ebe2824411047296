package fsm_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I35. The version completed once and has no hold, so only its latest activation speaks against it.
func TestDefaultRollbackTargetSkipsAVersionThatFailedVerification(t *testing.T) {
	l := newLab(t)
	first := l.deploy("production", "c1")
	l.deploy("production", "c2")
	l.deploy("production", "c3")
	l.ok(l.rollback("production", ""))
	l.bring("production", "")
	l.ok(l.finish("production", "a: 503", "b: 503", "c: 503"))
	l.deploy("production", "c4")
	l.ok(l.submit("ann", &pb.RequestPoll{Environment: "production", LiftHold: true}))
	if target, _ := l.ok(l.rollback("production", "")).Rollback(); target != first {
		t.Errorf("the target is %s, want %s", target, first)
	}
}

func withVisibleDigest(digest string) func(*pb.CreateDeployment) {
	return func(m *pb.CreateDeployment) { m.Form = digest }
}

// I35
func TestReplayDefaultRollbackPassesOverVersionsThatLookTheSame(t *testing.T) {
	for name, test := range map[string]struct {
		format  uint32
		digests []string
		from    bool
		want    int
	}{
		"a README":         {format.VisibleTargets, []string{"good", "bad", "bad"}, false, 0},
		"many READMEs":     {format.VisibleTargets, append([]string{"good"}, slices.Repeat([]string{"bad"}, 14)...), false, 0},
		"--from":           {format.VisibleTargets, []string{"good", "bad", "bad"}, true, 1},
		"no other target":  {format.VisibleTargets, []string{"bad", "bad", "bad"}, false, 1},
		"unknown forms":    {format.VisibleTargets, []string{"good", "", ""}, false, 1},
		"in format 11 too": {format.VisibleTargets - 1, []string{"good", "bad", "bad"}, false, 1},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			l.raise(test.format)
			var ids []string
			for i, digest := range test.digests {
				ids = append(ids, l.deploy("production", string(rune('a'+i)), withVisibleDigest(digest)))
			}
			command := &pb.RollbackCommand{Environment: "production", Reason: "wrong"}
			if test.from {
				command.ExpectedActiveId = ids[len(ids)-1]
			}
			_, passed, err := l.state.PlanRollback(l.env("production"), command)
			if err != nil || len(passed) != len(ids)-test.want-2 || (len(passed) > 0 && passed[0].GetCode() != "same") {
				t.Errorf("the plan passes over %v: %v", passed, err)
			}
			l.ok(l.submit("ann", command))
			l.run("production", "")
			l.serves("production", ids[test.want])
			for i, id := range ids {
				if held := l.state.Hold("production", l.deployment(id).Digest) != nil; held != (i > test.want) {
					t.Errorf("version %d is held: %t", i, held)
				}
			}
		})
	}
}

func TestAutomaticRollbackUndoesOnlyTheFailedDeployment(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1", withVisibleDigest("first"))
	second := l.deploy("production", "c2", withVisibleDigest("second"))
	l.bring("production", l.commit("production", "c3", withVisibleDigest("second")))
	l.ok(l.finish("production", "a: 503", "b: 503", "c: 503"))
	l.run("production", "")
	l.serves("production", second)
}

// I35
func TestReplayRollingForwardCondemnsNothing(t *testing.T) {
	l := newLab(t)
	l.raise(twelfthFormat)
	l.deploy("production", "c1")
	second := l.deploy("production", "c2")
	third := l.deploy("production", "c3")
	for _, step := range []struct{ to, left, hold string }{
		{"", "c3", "rolled_back"},
		{third, "c2", "rolled_forward"},
		{second, "c3", "rolled_back"}, // as after a retry
		{third, "c2", "rolled_forward"},
	} {
		l.ok(l.rollback("production", step.to))
		l.run("production", "")
		if hold := l.state.Hold("production", digestOf(step.left)); hold == nil || hold.Reason != step.hold {
			t.Fatalf("%+v: the hold is %+v", step, hold)
		}
		if got := l.state.WasRolledBack(l.env("production"), digestOf(step.left)); got != (step.hold == "rolled_back") {
			t.Fatalf("%+v: WasRolledBack is %t", step, got)
		}
	}
	l.is(second, fsm.Completed)
	if target, _ := l.ok(l.rollback("production", "")).Rollback(); target != second {
		t.Errorf("the target is %s, want %s", target, second)
	}
}

// activateWithVerdicts completes an operation, or a pending deployment, with the leader's findings in m.
func (l *lab) activateWithVerdicts(id string, m *pb.Activate) {
	l.t.Helper()
	const name = "production"
	l.ok(l.begin(name, id))
	l.ok(l.stage(name, "a", "b", "c"))
	m.Environment = name
	m.ExpectedSequence = l.env(name).Sequence
	m.Operation = l.operation(name)
	m.Voters = []string{"a", "b", "c"}
	l.ok(l.lead(m))
	l.ok(l.finish(name, "a", "b", "c"))
}

func TestReplayRolledBackLayersAreRememberedUntilServedAgain(t *testing.T) {
	l := newLab(t)
	l.raise(twelfthFormat)
	l.deploy("production", "c1")
	bad := l.deploy("production", "c2")
	backup := l.save()
	has := func(want map[uint64]string) {
		t.Helper()
		if got := maps.Collect(l.env("production").RolledBackLayers()); !maps.Equal(got, want) {
			t.Fatalf("the withdrawals are %v, want %v", got, want)
		}
	}
	l.ok(l.rollback("production", ""))
	l.activateWithVerdicts("", &pb.Activate{Withdrawn: []uint64{1, 2}})
	has(map[uint64]string{1: bad, 2: bad})
	l.ok(l.rollback("production", bad))
	l.activateWithVerdicts("", &pb.Activate{Withdrawn: []uint64{3}, ServedAgain: []uint64{1}})
	has(map[uint64]string{2: bad})
	l.ok(l.restore(l.bringBackup(backup, 1000), false))
	has(map[uint64]string{2: bad})
}

func TestRestoreHoldsAVersionThatWasRolledBack(t *testing.T) {
	l := newLab(t)
	first := l.deploy("production", "c1")
	good := l.save()
	l.deploy("production", "c2")
	bad := l.save()
	l.deploy("production", "c3")
	l.ok(l.rollback("production", first)) // it holds only c3
	l.run("production", "")
	for i, backup := range [][]byte{bad, bad, good} {
		l.ok(l.restore(l.bringBackup(backup, 1000), false))
		env := l.env("production")
		if got := l.state.WasRolledBack(env, env.Active.Digest); got != (i < 2) {
			t.Errorf("restore %d: WasRolledBack is %t", i, got)
		}
	}
}

// I5
func TestApprovalOfACommitIsNotForItsRollback(t *testing.T) {
	policy := plainPolicy()
	policy.RollbackRequiresApproval = true
	l := newLab(t, environment("production", policy))
	first := l.deploy("production", "c1")
	d := l.deployment(l.deploy("production", "c2"))
	operation := l.ok(l.rollback("production", "")).Value
	for _, command := range []*pb.ApproveCommand{
		{ExpectedCommit: d.Commit}, {ExpectedDigest: d.Digest}, {ExpectedPlanId: d.PlanID()},
		{ExpectedCommit: d.Commit, Override: true, Reason: "urgent"},
	} {
		command.DeploymentId = d.ID
		l.refused(l.submit("job", command), fsm.ClassPrecondition, "rollback_requested")
	}
	r := l.ok(l.submit("bob", &pb.ApproveCommand{DeploymentId: d.ID}))
	if target, approved := r.Rollback(); target != first || approved != operation {
		t.Errorf("the approval returns %+v", r)
	}
	l.run("production", "")
	l.serves("production", first)
}
