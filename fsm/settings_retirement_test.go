package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// applyEnvironments applies settings that name some environments.
func (l *lab) applyEnvironments(names ...string) {
	l.t.Helper()
	value := settings()
	for _, name := range names {
		value.Environments = append(value.Environments, environment(name, plainPolicy()))
	}
	l.ok(l.submit("admin", &pb.SetSettings{Settings: value}))
}

func (l *lab) wantRetired(names ...string) {
	l.t.Helper()
	if got := l.state.RetiredEnvironments(); !slices.Equal(got, names) {
		l.t.Fatalf("retired and still served: %q, want %q", got, names)
	}
}

func TestRemovedEnvironmentStaysRemovedAndKeepsItsIndex(t *testing.T) {
	l := newLab(t)
	l.applyEnvironments("production", "staging")
	id := l.deploy("staging", "c1")
	digest := l.deployment(id).Digest
	backup := l.save()
	remove := &pb.RemoveEnvironment{Environment: "staging"}
	l.refused(l.submit("admin", remove), fsm.ClassPrecondition, "not_retired")
	l.refused(l.submit("admin", &pb.RemoveEnvironment{Environment: "other"}), fsm.ClassNotFound, "unknown_environment")

	l.applyEnvironments("production")
	l.wantRetired("staging")
	l.ok(l.submit("admin", remove))
	for _, when := range []string{"before", "after"} {
		l.wantRetired()
		env := l.env("staging")
		if !env.Removed || env.Active != nil || l.state.Deployment(id) != nil || l.state.Version(digest) != nil {
			t.Fatalf("%s a restore: %+v", when, env)
		}
		l.ok(l.restore(l.bringBackup(backup, 1<<16), false))
	}

	l.resumeAfterRestore()
	l.applyEnvironments("production", "staging")
	l.ok(l.lead(&pb.ObservePoll{Branch: "main", Generation: l.env("staging").PollRequested}))
	l.deploy("staging", "c2")
	if env := l.env("staging"); env.Removed || env.Active.Index != 2 {
		t.Errorf("I4: the name returns as %+v", env.Active)
	}
}

func TestReplayEnvironmentThatABackupLacksIsListedUntilItIsRemoved(t *testing.T) {
	for _, restoredIn := range []uint32{sixthFormat, format.Newest} {
		l := newLab(t)
		l.raise(restoredIn)
		l.deploy("production", "c1")
		backup := l.save()
		l.applyEnvironments("production", "staging")
		l.deploy("staging", "c2")
		l.ok(l.restore(l.bringBackup(backup, 1<<16), false))
		l.wantRetired("staging")
		l.raise(format.Newest)
		l.ok(l.submit("admin", &pb.RemoveEnvironment{Environment: "staging"}))
		l.wantRetired()
		if env := l.env("staging"); !env.Removed || env.LastActivation != 1 {
			t.Errorf("restored in format %d: %+v", restoredIn, env)
		}
	}
}
