package admin

import (
	"slices"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestReplicasBehindAnActivation(t *testing.T) {
	nodes := inspected{}
	a := serve(t, func(c *Config) { c.Nodes = nodes })
	a.node.Deploy("roads")
	a.node.Deploy("rivers")
	active := a.node.Environment("development").Active
	serves := func(environment string, index uint64) []*pb.ServedContent {
		return []*pb.ServedContent{{Environment: environment, Epoch: active.Epoch, ActivationIndex: index}}
	}
	nodes["current"] = &pb.GetNodeStatusResponse{Serves: serves("development", active.Index)}
	nodes["behind"] = &pb.GetNodeStatusResponse{Serves: append(serves("development", active.Index-1), serves("production", 9)...)}
	nodes["not-ready"] = &pb.GetNodeStatusResponse{Serves: serves("development", active.Index-1), NotReady: true}
	for _, id := range []string{"current", "behind", "not-ready", "silent", "unavailable", "reported", "voter"} {
		a.node.Lead(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: id, Incarnation: "i", Voter: id == "voter"}}})
	}
	a.node.Lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: "unavailable", Incarnation: "i"}}})
	a.node.Lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{
		NodeId: "reported", Incarnation: "i", Available: true,
		Serves: []*pb.ServedValue{{Environment: "development", Epoch: active.Epoch, ActivationIndex: active.Index}},
	}}})
	for activation, want := range map[uint64][]string{0: nil, active.Index - 1: {"silent"}, active.Index: {"behind", "silent"}} {
		request := &pb.GetEnvironmentRequest{Name: "development", ReplicasBehindActivation: activation}
		response, err := pb.NewEnvironmentServiceClient(a.conn).GetEnvironment(t.Context(), request)
		if err != nil || !slices.Equal(response.GetReplicasBehind(), want) {
			t.Errorf("behind activation %d: %v, %v; want %v", activation, response.GetReplicasBehind(), err, want)
		}
	}
}
