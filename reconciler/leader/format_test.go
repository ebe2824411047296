package leader

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/health/participation"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// says records which format a node's build knows.
func (r *rig) says(node string, newest uint32) {
	r.t.Helper()
	s := &pb.GetNodeStatusResponse{NodeId: node, Incarnation: node + "1", Format: newest}
	r.in.Peers[node] = Peer{Status: s}
	r.apply(observe(report(s)))
}

// A later format is proposed once the build of every node knows it, including non-voters and unavailable nodes.
func TestDecideRaisesTheFormat(t *testing.T) {
	r := newRigIn(t, format.Floor)
	r.in.Format = format.Floor + 2
	r.in.Members = append(r.in.Members, "reader")
	r.apply(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "reader", Incarnation: "reader1"}}})
	for _, id := range []string{"a", "b", "c"} {
		r.says(id, format.Floor+2)
	}
	r.decides("wake 2000") // the reader has not said what it knows
	r.says("reader", format.Floor)
	r.decides("wake 2000")
	r.says("reader", format.Floor+1)
	r.decides("propose format RaiseFormat", "wake 2000")
	if got := r.decide().Proposals[0].Payload.GetRaiseFormat().GetFormat(); got != format.Floor+1 {
		t.Fatalf("format %d is proposed; the oldest node knows %d", got, format.Floor+1)
	}
	r.in.Peers["b"] = Peer{Status: &pb.GetNodeStatusResponse{NodeId: "b", Incarnation: "b1", Format: format.Floor}}
	if got := r.show(r.decide()); got != "propose node/b available=true\nwake 2000" {
		t.Fatalf("while a node was started with an older build: %s", got)
	}
	r.says("b", format.Floor+1)
	r.apply(observe(&pb.ObserveNode{NodeId: "c", Incarnation: "c1"}))
	delete(r.in.Peers, "c")
	r.in.Peers["c"] = Peer{SilentMs: participation.MaxSilence.Milliseconds()}
	r.decides("propose format RaiseFormat", "wake 2000") // c is away: it knew the format when it was here
	r.in.Format = format.Floor
	r.decides("wake 2000")
}

// The leader also waits for nodes that are recorded but no longer members, because the state machine would refuse the
// format.
func TestDecideWaitsForAllRegisteredNodes(t *testing.T) {
	r := newRigIn(t, format.Floor)
	r.in.Format = format.Floor + 1
	for _, id := range []string{"a", "b", "c"} {
		r.says(id, format.Floor+1)
	}
	r.apply(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "gone", Incarnation: "gone1"}}})
	r.decides("wake 2000")
	r.apply(&pb.Payload{Command: &pb.Payload_ForgetNode{ForgetNode: &pb.ForgetNode{NodeId: "gone"}}})
	r.decides("propose format RaiseFormat", "wake 2000")
}

// In an upgraded cluster every node can go back to the build before, until an operator finishes the upgrade or all
// nodes have run for a day.
func TestDecideAllowsADayForADowngrade(t *testing.T) {
	r := newRigIn(t, format.Floor)
	r.in.Format = format.Floor + 1
	r.in.ClockTrusted = true
	const last = 5000
	for i, id := range []string{"a", "b", "c"} {
		r.says(id, format.Floor+1)
		r.in.Peers[id].Status.StartedMs = last - int64(1-i%2) // the one in the middle
	}
	raises := func() bool {
		for _, p := range r.decide().Proposals {
			if p.Payload.GetRaiseFormat() != nil {
				return true
			}
		}
		return false
	}
	r.in.Now = last + settled - 1
	if raises() {
		t.Error("the last node has not run for a day")
	}
	r.in.Now++
	if !raises() {
		t.Error("a day after the last start the format is not raised")
	}
	r.in.ClockTrusted = false
	if raises() {
		t.Error("it is raised by a clock that is not trusted")
	}
}
