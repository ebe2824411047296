package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/handover"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/internal/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Yield hands over the leadership to one of the candidates, because this node cannot do the leader's job. It skips voters
// that have recently handed over themselves, prefers a fast disk, and fails if no candidate is left.
func (n *Node) Yield(ctx context.Context, reason string, candidates []string) error {
	if _, err := n.established(); err != nil {
		return err
	}
	return n.handovers.HandOver(ctx, handover.Request{
		Trigger: handover.Impaired, Cause: leaderchange.CauseOf(ctx), Reason: reason, Candidates: candidates,
	})
}

// Transfer gives the leadership to a voter, or to one with a good disk if the id is empty.
func (n *Node) Transfer(ctx context.Context, caller *pb.Caller, nodeID string) error {
	return n.onLeader(ctx, func(ctx context.Context) error {
		return n.transferHere(ctx, nodeID)
	}, func(ctx context.Context, client pb.PeerServiceClient) error {
		_, err := client.Transfer(ctx, &pb.TransferRequest{NodeId: nodeID, Caller: caller})
		return err
	})
}

func (n *Node) transferHere(ctx context.Context, id string) error {
	if _, err := n.established(); err != nil {
		return err
	}
	request := handover.Request{Trigger: handover.Planned, Cause: leaderchange.Transfer}
	if id == "" {
		return n.handovers.HandOver(ctx, request)
	}
	server, ok := n.group.Server(id)
	switch {
	case !ok:
		return fmt.Errorf("%w: %s", ErrUnknownNode, id)
	case server.Suffrage != raft.Voter:
		return fmt.Errorf("%w: %s", ErrNotVoter, id)
	case id == n.cfg.NodeID:
		return nil
	}
	request.Successor = &server
	return n.handovers.HandOver(ctx, request)
}

// giveAway waits for the commands in flight, and transfers the leadership.
func (n *Node) giveAway() {
	r := n.group.Raft()
	if r == nil || n.applier.Err() != nil {
		return
	}
	term, leads := raftgroup.LeadingTerm(r)
	if n.disk.Failure() != nil {
		if leads {
			n.termEnds.Explain(term, leaderchange.Disk)
		}
		return
	}
	if leads { // the term ends even if no handover succeeds
		defer n.termEnds.Explain(term, leaderchange.Shutdown)
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout) //nolint:forbidigo // stopping begins when the context has ended
	n.proposals.drain(ctx)
	cancel()
	for try := 0; try < transferTries && r.State() == raft.Leader && !n.group.Deposed() && n.group.HasOtherVoters(); try++ {
		ctx, cancel := context.WithTimeout(context.Background(), transferTimeout) //nolint:forbidigo // stopping begins when the context has ended
		var err error
		if try > 0 {
			err = n.awaitCurrentVoter(ctx, r)
		}
		if err == nil {
			err = n.handovers.HandOver(ctx, handover.Request{Trigger: handover.Planned, Cause: leaderchange.Shutdown})
		}
		if err != nil {
			n.log.Warn("leadership not transferred", "try", try+1, "error", err)
		}
		cancel()
	}
}

// awaitCurrentVoter waits until another voter has the whole log. A transfer that timed out leaves its request in the queue
// of a lagging follower, and a second one can block behind it for ever (raft.go, leadershipTransfer).
func (n *Node) awaitCurrentVoter(ctx context.Context, r *raft.Raft) error {
	isCurrent := func(id string) bool { return n.group.Contacts().Get(raft.ServerID(id)).LastLog >= r.LastIndex() }
	for clock.Sleep(ctx, drainPoll) { // first, because raft answers a transfer just before it accepts the next one
		if r.State() != raft.Leader || slices.ContainsFunc(n.group.Voters(), isCurrent) {
			return nil
		}
	}
	return errors.New("no other voter has caught up")
}

func (n *Node) surveyPeer(ctx context.Context, id string, survey *pb.DiskSurvey) (*pb.GetPeerStateResponse, error) {
	request := n.peerQuestion()
	request.DiskSurvey = survey
	return n.peers.PeerState(ctx, id, id, n.grpcAddress(id), request)
}
