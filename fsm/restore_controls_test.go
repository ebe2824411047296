package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestI21RestoredDeploymentWaitsForASuccessfulPoll(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1")
	id := l.commit("production", "c2")
	earlier := l.ok(l.submit("ann", &pb.RequestPoll{})).Value
	l.ok(l.restore(l.bringBackup(l.save(), 1<<16), false))
	l.resumeAfterRestore()
	awaited := l.env("production").PollRequested
	for _, poll := range []*pb.ObservePoll{
		{Branch: "main", Generation: earlier}, // it began before the restore
		{Branch: "main", Generation: awaited, ErrorCode: "unavailable"},
	} {
		l.ok(l.lead(poll))
		l.newTerm()
		l.refused(l.begin("production", id), fsm.ClassPrecondition, fsm.CodeAncestryUnknown)
	}
	l.ok(l.lead(&pb.ObservePoll{Branch: "main", Generation: awaited}))
	l.refused(l.begin("production", id), fsm.ClassPrecondition, fsm.CodeStalePlan) // only I18 is left
}

func TestI21RollbackAfterARestoreDoesNotWaitForGit(t *testing.T) {
	l := newLab(t)
	first := l.deploy("production", "c1")
	l.deploy("production", "c2")
	l.ok(l.restore(l.bringBackup(l.save(), 1<<16), false))
	l.ok(l.rollback("production", first))
	l.run("production", "")
	l.serves("production", first)
}

func TestReplayFilesAreComparedOnlyWithTheLastReportAndTheCurrentSettings(t *testing.T) {
	l := newLab(t)
	l.raise(format.SettingsByKey)
	incarnation := l.state.Node("a").Incarnation
	report := func(incarnation, previous, digest string) fsm.Result {
		return l.lead(&pb.RecordSettingsFile{
			NodeId: "a", Incarnation: incarnation, PreviousDigest: previous, Digest: digest, Changes: map[string]string{"key": "x"},
		})
	}
	l.refused(report("other", "", "d1"), fsm.ClassAborted, "stale_incarnation")
	l.ok(report(incarnation, "", "d1"))
	if changes := l.state.SettingsFile("a").Changes; len(changes) > 0 {
		t.Errorf("a first report has the changes %q", changes)
	}
	l.refused(report(incarnation, "d0", "d2"), fsm.ClassAborted, "stale_base")

	value := settings(environment("production", approvers(2)))
	l.refused(l.lead(&pb.SetSettings{Settings: value, FileDigest: "d1", Supporters: []string{"a", "b"}}), fsm.ClassAborted, "settings_known")
	follow := &pb.FollowSettingsFiles{Settings: value, ExpectedRevision: l.state.Meta().SettingsRevision}
	l.applyEnvironments("production")
	l.refused(l.lead(follow), fsm.ClassAborted, "stale_base")
}
