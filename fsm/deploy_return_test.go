package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// If a branch is set back to a commit that was deployed before, the one record
// of this commit begins again (I12).
func TestBranchComesBackToDeployedCommit(t *testing.T) {
	l := newLab(t)
	one := l.deploy("production", "one")
	two := l.deploy("production", "two")
	l.refused(l.lead(l.creation("production", "two", "two")), fsm.ClassExists, "active")
	again := l.commit("production", "one")
	if again != one {
		t.Fatalf("commit one has the records %s and %s", one, again)
	}
	l.run("production", one)
	l.is(one, fsm.Completed)
	l.is(two, fsm.Completed)
	l.serves("production", one)
	for d := range l.state.Deployments("production") {
		if d.ID != one {
			t.Errorf("the newest is %s", d.ID)
		}
		break
	}
}

// If a branch is set back to a superseded commit, that one now supersedes the
// newer commit.
func TestBranchComesBackToSupersededCommit(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "zero")
	one := l.commit("production", "one")
	two := l.commit("production", "two")
	l.is(one, fsm.Superseded)
	l.commit("production", "one")
	l.is(two, fsm.Superseded)
	if d := l.is(one, fsm.Pending); d.SupersededBy != "" {
		t.Errorf("it waits and is superseded by %s", d.SupersededBy)
	}
	l.run("production", one)
	l.serves("production", one)
}

// The active deployment does not begin again while another one is replacing it.
// If the other one fails, nothing has to be done.
func TestBranchComesBackWhileBeingReplaced(t *testing.T) {
	l := newLab(t)
	one := l.deploy("production", "one")
	two := l.commit("production", "two")
	l.ok(l.begin("production", two))
	l.refused(l.lead(l.creation("production", "one", "one")), fsm.ClassExists, "recorded")
	l.ok(l.stage("production", "a: no", "b", "c"))
	l.is(two, fsm.Failed)
	l.serves("production", one)
}

// An active deployment that failed its verification is retried, and a newer
// commit supersedes this attempt. A rollback can still replace the deployment.
func TestRollbackFromSupersededRetry(t *testing.T) {
	policy := plainPolicy()
	policy.AutoRollback = false
	l := newLab(t, environment("production", policy))
	one := l.deploy("production", "one")
	two := l.commit("production", "two")
	l.bring("production", two)
	l.ok(l.finish("production", "a: broken", "b", "c"))
	l.is(two, fsm.Failed)
	l.serves("production", two)
	l.ok(l.submit("op", &pb.RetryCommand{DeploymentId: two}))
	l.commit("production", "three")
	l.is(two, fsm.Superseded)
	l.ok(l.submit("op", &pb.RollbackCommand{Environment: "production", Reason: "it is broken"}))
	l.run("production", "")
	l.is(two, fsm.RolledBack)
	l.serves("production", one)
}

// I13: whether a branch was rewritten depends on the newest commit with the
// active version. If there is a newer one by now, the comparison has to be
// repeated.
func TestI13ComparedWithAnotherCommit(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "one")
	l.upload("two")
	m := l.creation("production", "two", "two")
	m.PreviousCommit = "one"
	l.poll("production", "one-again", "one")
	l.refused(l.lead(m), fsm.ClassAborted, "stale_base")
	m.PreviousCommit = "one-again"
	l.ok(l.lead(m))
}
