package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The record of a deployment stores the responses of the nodes, however the deployment ended. Responses about a
// rollback away from it are not among them. Records of format 1 have no responses.
func TestReplayDeploymentStoresTheResponsesOfNodes(t *testing.T) {
	l := newLab(t)
	if d := l.deployment(l.deploy("production", "c1")); d.Participants != nil {
		t.Errorf("in the first format the record has %+v", d.Participants)
	}
	l.raise(secondFormat)
	says := func(id, node string, staged, verified fsm.Answer) {
		t.Helper()
		for _, p := range l.deployment(id).Participants {
			if p.NodeID == node && (p.Staged != staged || p.Verified != verified) {
				t.Errorf("%s: %+v", id, p)
			}
		}
		if len(l.deployment(id).Participants) != 3 {
			t.Errorf("%s has %+v", id, l.deployment(id).Participants)
		}
	}
	completed := l.deploy("production", "c2")
	says(completed, "b", fsm.AnswerYes, fsm.AnswerYes)
	failed := l.commit("production", "c3")
	l.ok(l.begin("production", failed))
	l.ok(l.stage("production", "a: the disk is full", "b"))
	says(failed, "a", fsm.AnswerNo, fsm.AnswerNone)
	says(failed, "c", fsm.AnswerNone, fsm.AnswerNone)
	cancelled := l.commit("production", "c4")
	l.ok(l.begin("production", cancelled))
	l.ok(l.submit("ann", &pb.CancelCommand{DeploymentId: cancelled, Reason: "no"}))
	says(cancelled, "a", fsm.AnswerNone, fsm.AnswerNone)

	l.ok(l.rollback("production", ""))
	l.ok(l.begin("production", ""))
	l.ok(l.stage("production", "a: the disk is full"))
	says(completed, "a", fsm.AnswerYes, fsm.AnswerYes)
	l.replayed()
}
