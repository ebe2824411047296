package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func pager() *pb.NotificationValue {
	target := hook("pager")
	target.Events = []string{"node-lost", "node-back", "git-unreachable", "git-back"}
	return target
}

func newOutageLab(t *testing.T) *lab {
	l := newMessageLab(t, nil)
	l.raise(fourthFormat)
	l.notify(hook("all"), pager())
	return l
}

// watchOutages lets seconds pass, in which leaders change and propose what is due.
func (l *lab) watchOutages(seconds int) {
	l.t.Helper()
	for range seconds {
		if due := l.state.OutagesDue(); due != 0 && due <= l.now {
			l.ok(l.lead(&pb.ObserveOutages{}))
			l.newTerm()
			l.refused(l.lead(&pb.ObserveOutages{}), fsm.ClassAborted, "not_due")
		}
		l.advance(1000)
	}
}

// I11, I16: one event for the loss and one for the return, through changes of the leader and a restore.
func TestOutageOfANodeIsReportedOnce(t *testing.T) {
	l := newOutageLab(t)
	backup := l.save()
	l.deploy("staging", "c1")
	l.observe("b", false)
	l.watchOutages(600)
	l.waits("pager", "node-lost")
	l.ok(l.restore(l.bringBackup(backup, 1000), false))
	for range 3 { // it crashes again and again
		l.observe("b", true)
		l.watchOutages(10)
		l.observe("b", false)
		l.watchOutages(200)
	}
	l.observe("c", false)
	l.observe("b", true)
	l.watchOutages(600)
	l.ok(l.lead(&pb.ForgetNode{NodeId: "c"}))
	l.watchOutages(600)
	l.waits("pager", "node-lost", "node-back", "node-lost")
	if e := l.undelivered("pager"); e[0].NodeID != "b" || e[1].NodeID != "b" || e[2].NodeID != "c" {
		t.Errorf("the events name %s, %s and %s", e[0].NodeID, e[1].NodeID, e[2].NodeID)
	}
	l.waits("all", "completed staging", "paused")
}

func TestOutagesOfARollingRestartAreNotReported(t *testing.T) {
	l := newOutageLab(t)
	for _, node := range []string{"a", "b", "c", "a"} {
		l.observe(node, false)
		l.watchOutages(110)
		l.observe(node, true)
		l.watchOutages(5)
	}
	l.watchOutages(600)
	l.waits("pager")
}

func TestOutageOfGitIsReportedOnceForAllEnvironments(t *testing.T) {
	l := newOutageLab(t)
	poll := func(code string, seconds int) {
		l.ok(l.lead(&pb.ObservePoll{Branch: "main", ErrorCode: code, Error: code}))
		l.watchOutages(seconds)
	}
	poll("repository_unavailable", 100)
	poll("rejected_tree", 600)
	l.waits("pager")
	poll("repository_unavailable", 100)
	poll("fetch_timeout", 100)
	l.waits("pager", "git-unreachable")
	poll("authentication_failed", 600)
	poll("", 600)
	l.waits("pager", "git-unreachable", "git-back")
	l.waits("all")
}

// I11: earlier builds refuse these events, so this one does until the format is enabled.
func TestReplayOutageEventsNeedTheFourthFormat(t *testing.T) {
	l := newMessageLab(t, nil)
	changed := settings(environment("production", plainPolicy()))
	changed.Notifications = []*pb.NotificationValue{pager()}
	l.refused(l.submit("ann", &pb.SetSettings{Settings: changed}), fsm.ClassInvalid, "bad_notification")
}
