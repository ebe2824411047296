package cluster

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// replication implements stopcheck.Source, on any node.
func (n *Node) replication(ctx context.Context, evidence stopcheck.Evidence) (members []stopcheck.Member, err error) {
	leader, self := n.group.Leader()
	if self {
		_, members, err = n.confirmReplication(ctx, evidence)
		return members, err
	}
	err = n.callLeader(ctx, leader, func(ctx context.Context, client pb.PeerServiceClient) error {
		request := &pb.GetReadIndexRequest{
			Applied: n.store.State().Index(), WithMembers: true, WithBarrier: evidence == stopcheck.Barrier,
		}
		response, err := client.GetReadIndex(ctx, request)
		for _, m := range response.GetMembers() {
			replication := stopcheck.Replication(m.GetReplication())
			members = append(members, stopcheck.Member{ID: m.GetId(), Voter: m.GetVoter(), Replication: replication})
		}
		return err
	})
	return members, err
}

// confirmReplication returns the read index, and which members are current. It fails unless this node leads.
func (n *Node) confirmReplication(ctx context.Context, evidence stopcheck.Evidence) (uint64, []stopcheck.Member, error) {
	begun := time.Now()
	index, err := n.reads.LeaderIndex(ctx) // this sends every follower a heartbeat
	if err != nil {
		return 0, nil, err
	}
	if evidence == stopcheck.Barrier {
		return index, n.group.BarrierReplication(ctx, begun), nil
	}
	return index, n.group.Replication(ctx, index, begun), nil
}

func (s *peerService) readIndexWithMembers(ctx context.Context, evidence stopcheck.Evidence) (*pb.GetReadIndexResponse, error) {
	index, members, err := s.n.confirmReplication(ctx, evidence)
	if err != nil {
		return nil, s.n.rpcError(err)
	}
	response := &pb.GetReadIndexResponse{Index: index}
	for _, m := range members {
		message := &pb.MemberReplication{Id: m.ID, Voter: m.Voter, Replication: string(m.Replication)}
		response.Members = append(response.Members, message)
	}
	return response, nil
}
