package attention

import (
	"slices"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestFailingLinksNameBothNodesThePortAndTheStep(t *testing.T) {
	c := Cluster{Status: &pb.GetStatusResponse{NodeId: "a", Quorum: 2, FailingLinks: []*pb.FailingLink{
		{FromId: "a", ToId: "c", Port: "grpc", Address: "c:7700", Step: "tls", Error: "expired"},
		{FromId: "b", ToId: "c", Port: "grpc", Address: "c:7700", Step: "tls", Error: "expired"},
		{FromId: "a", ToId: "b", Port: "raft", Address: "b:7701", Step: "lookup"},
	}}}
	for _, id := range []string{"a", "b", "c"} {
		c.Nodes = append(c.Nodes, Node{Server: &pb.Server{Id: id, Voter: true, Healthy: true}})
	}
	var got []string
	for _, entry := range Entries(c) {
		got = append(got, entry.GetSubject()+": "+entry.GetMessage())
		if strings.Contains(entry.GetRemedy(), "start") {
			t.Errorf("all nodes run, and the remedy is %q", entry.GetRemedy())
		}
	}
	want := []string{
		"cluster: no leader reaches a, so nothing can be deployed or changed there",
		"b: a cannot reach its Raft port, b:7701: the DNS lookup fails",
		"c: a and b cannot reach its gRPC port, c:7700: the TLS handshake fails (expired)",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAdviceNamesTheOnlyNodeThatRejected(t *testing.T) {
	for _, alone := range []bool{true, false} {
		d := &pb.Deployment{Id: "d1", State: pb.DeploymentState_DEPLOYMENT_STATE_FAILED, Nodes: []*pb.NodeProgress{
			{NodeId: "a", Staged: true}, {NodeId: "b", Staged: alone, Rejected: !alone}, {NodeId: "c", Rejected: true},
		}}
		remedy := failedDeployment(Environment{Environment: &pb.Environment{CurrentDeployment: d}})[0].Remedy
		if strings.Contains(remedy, "repair or stop c") != alone {
			t.Errorf("alone %t: %s", alone, remedy)
		}
	}
}
