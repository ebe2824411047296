package cluster

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestRecordsThatDiffer(t *testing.T) {
	record := &fsm.Node{Incarnation: "1", RaftAddress: "a:1", GRPCAddress: "a:2", HTTPAddress: "a:3", GossipAddress: "a:4", Voter: true, Version: "v1"}
	for name, spoil := range map[string]func(*pb.JoinRequest){
		"": func(*pb.JoinRequest) {}, "incarnation": func(r *pb.JoinRequest) { r.Incarnation = "2" }, "raft": func(r *pb.JoinRequest) { r.RaftAddress = "b" },
		"grpc": func(r *pb.JoinRequest) { r.GrpcAddress = "b" }, "http": func(r *pb.JoinRequest) { r.HttpAddress = "b" },
		"gossip": func(r *pb.JoinRequest) { r.GossipAddress = "b" }, "voter": func(r *pb.JoinRequest) { r.Voter = false }, "version": func(r *pb.JoinRequest) { r.Version = "v2" },
	} {
		r := &pb.JoinRequest{Incarnation: "1", RaftAddress: "a:1", GrpcAddress: "a:2", HttpAddress: "a:3", GossipAddress: "a:4", Voter: true, Version: "v1"}
		spoil(r)
		if recorded(record, r) != (name == "") {
			t.Errorf("with another %q it is on record: %t", name, name != "")
		}
	}
}
