package fsm_test

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestVersionRetention(t *testing.T) {
	l := newLab(t)
	broken := l.commit("production", "broken")
	l.ok(l.begin("production", broken))
	l.ok(l.stage("production", "a: no"))
	l.advance(minute)
	var ids []string
	for i := range 15 {
		ids = append(ids, l.deploy("production", fmt.Sprintf("c%02d", i)))
	}
	for i, id := range ids {
		retained := l.state.Version(l.deployment(id).Digest) != nil
		if want := i >= 5; retained != want {
			t.Errorf("content of deployment %d of 15: kept %t, want %t", i, retained, want)
		}
	}
	if l.state.Version(l.deployment(broken).Digest) == nil {
		t.Error("the content that a retry needs is gone")
	}
	for b := range l.state.Versions() {
		if b.Refs != 1 {
			t.Errorf("content %s has %d references", b.Digest[:7], b.Refs)
		}
	}
}

// I7: versions that were rolled back had completed, and count towards the limit.
func TestReplayRollbackTargetOutlastsRolledBackVersions(t *testing.T) {
	checkTargetIsRetained(t, format.RetainedTarget, func(l *lab) {
		for i := range 9 {
			l.deploy("production", fmt.Sprint("bad", i))
			l.ok(l.rollback("production", ""))
			l.run("production", "")
		}
	})
}

// I7: the history is full of later records by the time that a version is replaced.
func TestReplayRollbackTargetOutlastsTheHistoryLimit(t *testing.T) {
	checkTargetIsRetained(t, format.RetainedTargetRecord, func(l *lab) {
		for i := range 200 {
			l.commit("production", fmt.Sprint("superseded", i))
			l.advance(minute)
		}
	})
}

// checkTargetIsRetained deploys a good version, calls between, and deploys a bad version. The rollback must succeed in
// the given format, and be refused in the previous one.
func checkTargetIsRetained(t *testing.T, since uint32, between func(*lab)) {
	t.Helper()
	for version, retained := range map[uint32]bool{since - 1: false, since: true} {
		l := newLab(t)
		l.raise(version)
		good := l.deploy("production", "good")
		between(l)
		l.deploy("production", "bad again")
		if !retained {
			l.refused(l.rollback("production", ""), fsm.ClassPrecondition, "no_target")
			continue
		}
		l.ok(l.rollback("production", ""))
		l.run("production", "")
		l.serves("production", good)
	}
}

// Of deployments that never completed, the latest version and three before it are retained for a retry.
func TestVersionsThatARetryMayNeed(t *testing.T) {
	l := newLab(t)
	var ids []string
	for i := range 7 {
		id := l.commit("production", fmt.Sprint("bad", i))
		l.ok(l.begin("production", id))
		l.ok(l.stage("production", "a: no"))
		l.advance(minute)
		ids = append(ids, id)
	}
	for i, id := range ids {
		if retained := l.state.Version(l.deployment(id).Digest) != nil; retained != (i >= 3) {
			t.Errorf("content of failure %d of 7: kept %t", i, retained)
		}
	}
	l.refused(l.submit("ann", &pb.RetryCommand{DeploymentId: ids[2]}), fsm.ClassPrecondition, "no_content")
	l.ok(l.submit("ann", &pb.RetryCommand{DeploymentId: ids[3]}))
}

func TestVersionOfTwoEnvironmentsIsStoredOnce(t *testing.T) {
	l := newLab(t, environment("production", plainPolicy()), environment("staging", plainPolicy()))
	l.commit("production", "c1")
	id := l.ok(l.lead(l.creation("staging", "c1", "c1"))).DeploymentID
	if b := l.state.Version(digestOf("c1")); b.Refs != 2 {
		t.Fatalf("%d references", b.Refs)
	}
	l.commit("production", "c2")
	for i := range 4 { // push the superseded one out of what a retry may need
		l.commit("production", fmt.Sprint("more", i))
	}
	if b := l.state.Version(digestOf("c1")); b == nil || b.Refs != 1 {
		t.Fatalf("the content that staging needs is %+v", b)
	}
	l.run("staging", id)
}

func TestHistoryLimit(t *testing.T) {
	l := newLab(t)
	short := settings(environment("production", plainPolicy()))
	short.HistoryLimit = 3
	l.ok(l.submit("admin", &pb.SetSettings{Settings: short}))
	active := l.deploy("production", "c1")
	for i := range 6 {
		id := l.commit("production", fmt.Sprint("bad", i))
		l.ok(l.begin("production", id))
		l.ok(l.stage("production", "a: no"))
		l.advance(minute)
	}
	if l.state.Deployment(active) == nil {
		t.Fatal("the record of what is active is gone")
	}
	if deployments, _, _ := l.state.Counts(); deployments != 4 {
		t.Fatalf("%d records are kept", deployments)
	}
	// A version is still held when its deployment has no record any more.
	l.upload("bad0")
	l.refused(l.lead(l.creation("production", "bad0", "bad0")), fsm.ClassPrecondition, "held")
	for i := range 5 {
		l.deploy("production", fmt.Sprint("good", i))
	}
	n := 0
	for a := range l.state.Activations("production") {
		if want := uint64(6 - n); a.Index != want {
			t.Fatalf("I4: activation %d, want %d", a.Index, want)
		}
		n++
	}
	if n != 3 {
		t.Fatalf("%d activations are kept", n)
	}
}
