package membership

import (
	"testing"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestEveryFieldOfARecordIsCompared(t *testing.T) {
	record := &fsm.Node{Incarnation: "1", RaftAddress: "a:1", GRPCAddress: "a:2", HTTPAddress: "a:3", GossipAddress: "a:4", Voter: true, Version: "v1"}
	for name, spoil := range map[string]func(*pb.JoinRequest){
		"": func(*pb.JoinRequest) {}, "incarnation": func(r *pb.JoinRequest) { r.Incarnation = "2" }, "raft": func(r *pb.JoinRequest) { r.RaftAddress = "b" },
		"grpc": func(r *pb.JoinRequest) { r.GrpcAddress = "b" }, "http": func(r *pb.JoinRequest) { r.HttpAddress = "b" },
		"gossip": func(r *pb.JoinRequest) { r.GossipAddress = "b" }, "voter": func(r *pb.JoinRequest) { r.Voter = false }, "version": func(r *pb.JoinRequest) { r.Version = "v2" },
	} {
		r := &pb.JoinRequest{Incarnation: "1", RaftAddress: "a:1", GrpcAddress: "a:2", HttpAddress: "a:3", GossipAddress: "a:4", Voter: true, Version: "v1"}
		spoil(r)
		if matchesRecord(record, r) != (name == "") {
			t.Errorf("with another %q it is on record: %t", name, name != "")
		}
	}
}

// A node that comes back with another data directory, or with none, begins as a learner. The leader itself cannot.
func TestJoinDetectsALostLog(t *testing.T) {
	store := clustertest.NewStore(t)
	for _, id := range []string{"a", "b"} {
		payload := &pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: id, Incarnation: "old", Voter: true}}}
		clustertest.Apply(t, store, payload)
	}
	m := New(Config{Store: store, Group: raftgroup.New(raftgroup.Config{Self: "a"})})
	for name, test := range map[string]struct {
		request *pb.JoinRequest
		want    bool
	}{
		"the same": {&pb.JoinRequest{NodeId: "b", Incarnation: "old", ClusterId: "id"}, false}, "another directory": {&pb.JoinRequest{NodeId: "b", Incarnation: "new", ClusterId: "id"}, true},
		"an empty one": {&pb.JoinRequest{NodeId: "b", Incarnation: "old"}, true}, "a node that is not on record": {&pb.JoinRequest{NodeId: "c", Incarnation: "new", ClusterId: "id"}, false},
		"the leader": {&pb.JoinRequest{NodeId: "a", Incarnation: "new", ClusterId: "id"}, false},
	} {
		if m.lostItsLog(test.request) != test.want {
			t.Errorf("%s: %t", name, !test.want)
		}
	}
}
