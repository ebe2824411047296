package leader

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func (r *rig) addNonvoter(id string, learner bool) {
	r.apply(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: id, Incarnation: id + "1", Voter: learner}}})
	r.in.Members = append(r.in.Members, id)
}

// stagedByVoters returns a rig with the replica r, in which the voters have just staged a deployment.
func stagedByVoters(t *testing.T, policies ...*pb.PolicyValue) *rig {
	t.Helper()
	r := newRig(t, policies...)
	r.addNonvoter("r", false)
	r.addNonvoter("learner", true)
	r.create("c1", "one")
	r.carryOut()
	r.decides("ask a to stage", "ask b to stage", "ask c to stage", "ask r to stage", "wake 2000")
	r.in.Now += 3000
	r.answer(false, true, "a", "b", "c")
	r.decides("ask r to stage", "propose env/prod staged a=true b=true c=true", "wake 2000")
	r.carryOut()
	r.decides("ask r to stage", "wake 2000")
	return r
}

func TestActivationWaitsForAReplica(t *testing.T) {
	for name, event := range map[string]func(*rig){
		"until it has staged":    func(r *rig) { r.answer(false, true, "r") },
		"until it has refused":   func(r *rig) { r.answer(false, false, "r") },
		"while it is available":  func(r *rig) { r.apply(observe(&pb.ObserveNode{NodeId: "r", Incarnation: "r1"})) },
		"while it is a member":   func(r *rig) { r.in.Members = r.in.Voters },
		"unless the clock jumps": func(r *rig) { r.in.Now -= 60_000 },
		"ten seconds after the voters": func(r *rig) {
			r.in.Now += 9999
			r.decides("ask r to stage", "wake 1")
			r.in.Now++
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := stagedByVoters(t)
			event(r)
			r.decides("propose env/prod activate", "wake 2000")
		})
	}
}

func TestReplicaGetsNoTimeBeyondTheStagingDeadline(t *testing.T) {
	r := stagedByVoters(t, &pb.PolicyValue{StagingTimeoutMs: 6000})
	r.in.Now += 3000
	r.decides("propose env/prod activate", "wake 2000")
}

func TestRollbackWaitsForNoReplica(t *testing.T) {
	r := newRig(t)
	for _, commit := range []string{"c1", "c2"} {
		r.create(commit, commit)
		r.carryOut()
		r.answer(false, true, "a", "b", "c")
		r.carryOut()
		r.carryOut()
		r.answer(true, true, "a", "b", "c")
		r.carryOut()
	}
	r.addNonvoter("r", false)
	r.apply(&pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: "prod", Reason: "broken"}}})
	r.carryOut()
	r.answer(false, true, "a", "b", "c")
	r.decides("ask r to stage", "propose env/prod staged a=true b=true c=true", "wake 2000")
	r.carryOut()
	if op := r.env().Operation; op.Kind != fsm.Rollback {
		t.Fatalf("the operation is %v", op.Kind)
	}
	r.decides("propose env/prod activate", "wake 2000")
}

func TestActivationWaitsForALaggingReplicaOnlyWhileItIsReady(t *testing.T) {
	r := stagedByVoters(t)
	r.in.Now += 10_000
	r.carryOut()
	r.answer(true, true, "a", "b", "c")
	r.carryOut()
	r.create("c2", "two")
	r.carryOut()
	r.answer(false, true, "a", "b", "c")
	r.carryOut()
	r.decides("ask r to stage", "wake 2000")
	r.in.Peers["r"] = Peer{Status: &pb.GetNodeStatusResponse{NotReady: true, NowMs: r.in.Now - 500}}
	r.decides("ask r to stage", "wake 2000") // it may be ready by now
	r.in.Peers["r"] = Peer{Status: &pb.GetNodeStatusResponse{NotReady: true, NowMs: r.in.Now + 1}}
	r.decides("ask r to stage", "propose env/prod activate", "wake 2000")
}
