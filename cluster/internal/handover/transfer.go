package handover

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// attempt is an attempt to hand over the leadership of a term.
type attempt struct {
	term  uint64
	cause leaderchange.Cause
}

// Accepted is called when a successor has accepted the request to start an election.
func (m *Manager) Accepted() {
	if h := m.attempt.Load(); h != nil {
		m.cfg.TermEnded(h.term, h.cause)
	}
}

// transfer transfers the leadership to a voter, or to the one with the longest log if successor is nil. othersElect means
// that the other voters can elect it without this node.
func (m *Manager) transfer(ctx context.Context, cause leaderchange.Cause, successor *raft.Server, othersElect bool) error {
	r := m.cfg.Group.Raft()
	if term, leads := raftgroup.LeadingTerm(r); leads {
		m.attempt.Store(&attempt{term: term, cause: cause})
	}
	if successor == nil {
		return transferError(m.cfg.Group.Await(ctx, r.LeadershipTransfer))
	}
	// Raft's transfer waits for this node's disk. In return this node can vote, and so starts no election of its own.
	own := m.cfg.Disk.Latency()
	blocked := own.Pending > 0 && max(own.Last, own.Pending) > maxVoterWrite
	if blocked && othersElect {
		if err := m.startElectionAt(ctx, r, *successor); !errors.Is(err, errSuccessorLags) {
			return transferError(err)
		}
	}
	return transferError(m.cfg.Group.Await(ctx, func() raft.Future { return r.LeadershipTransferToServer(successor.ID, successor.Address) }))
}

var errSuccessorLags = errors.New("the successor lacks entries")

// startElectionAt does the last step of raft's transfer, without raft's loops, which wait for the disk. No follower gets a
// further entry meanwhile, so the successor's log is as long as any other voter's. The commands that this node is writing
// end with an unknown outcome (I3). The election itself is raft's (I15).
func (m *Manager) startElectionAt(ctx context.Context, r *raft.Raft, successor raft.Server) error {
	release := m.cfg.Group.Transport().LimitReplication(r.LastIndex())
	defer release()
	if !m.cfg.Group.HasEntry(successor.ID, r.LastIndex()) { // read again, because an entry may have left just before the limit was set
		return errSuccessorLags
	}
	request := &raft.TimeoutNowRequest{
		ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(m.cfg.Group.Self()), Addr: []byte(m.cfg.Self().Candidate()),
	}
	err := m.cfg.Tasks.Do(ctx, func() error {
		return m.cfg.Group.Transport().TimeoutNow(successor.ID, successor.Address, request, &raft.TimeoutNowResponse{})
	})
	if err != nil {
		return err
	}
	for r.State() == raft.Leader && !m.cfg.Group.Deposed() {
		if !clock.Sleep(ctx, raftgroup.ContactPoll) {
			return context.Cause(ctx)
		}
	}
	return nil
}

func transferError(err error) error {
	if err != nil {
		return fmt.Errorf("%w: the leadership did not move: %w", failure.ErrUnknownOutcome, err)
	}
	return nil
}
