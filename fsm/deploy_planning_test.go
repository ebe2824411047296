package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestPlanningShowsCommitStepAndProgress(t *testing.T) {
	l := inFifthFormat(t, approvers(1))
	report := func(commit, step string, done int64) *fsm.Planning {
		l.advance(second)
		l.ok(l.lead(&pb.RecordPlanning{Environments: []*pb.PlanningValue{{Environment: "production", Commit: commit, Step: step, Done: done, Total: 9}}}))
		return l.env("production").Planning
	}
	sequence := l.env("production").Sequence
	first := report("c2", "fetch", 1).Since
	if got := report("c2", "import", 2); *got != (fsm.Planning{Commit: "c2", Step: "import", Done: 2, Total: 9, Since: first}) {
		t.Errorf("the same commit: %+v", got)
	}
	if got := report("c3", "fetch", 0); got.Since != l.now {
		t.Errorf("another commit: %+v", got)
	}
	if got := report("", "", 0); got != nil || l.env("production").Sequence != sequence {
		t.Errorf("after the end: %+v, and the sequence is %d", got, l.env("production").Sequence)
	}
}

func TestEnvironmentIsOutOfSyncWhileItsHeadIsPlanned(t *testing.T) {
	env := &fsm.Environment{Active: &fsm.Active{Digest: "d"}, LatestCommit: "c1", LatestDigest: "d"}
	for head, want := range map[string]fsm.SyncStatus{"": fsm.Synced, "c1": fsm.Synced, "c2": fsm.OutOfSync} {
		env.Head = head
		if got := fsm.SyncOf(env); got != want {
			t.Errorf("head %q: %v, want %v", head, got, want)
		}
	}
}
