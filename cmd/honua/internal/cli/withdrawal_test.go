package cli

import (
	"slices"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestOnlyConnectedUnconfirmedNodesAreWorthWaitingFor(t *testing.T) {
	confirmed := &pb.Server{Id: "confirmed", StartedMs: 1}
	for name, test := range map[string]struct {
		server    *pb.Server
		mayFollow bool
	}{
		"importing": {&pb.Server{StartedMs: 1}, true},
		"down":      {&pb.Server{}, false},
		"cut off":   {&pb.Server{StartedMs: 1, Unavailable: true}, false},
	} {
		test.server.Id = name
		test.server.WithdrawalUnconfirmed = true
		nodes, mayFollow := unconfirmedNodes(&pb.GetStatusResponse{Servers: []*pb.Server{test.server, confirmed}})
		if !slices.Equal(nodes, []string{name}) || mayFollow != test.mayFollow {
			t.Errorf("%s: got %q and %t", name, nodes, mayFollow)
		}
	}
}
