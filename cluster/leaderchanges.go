package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/cluster/internal/failover"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/internal/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A node that knows why a term ended tells all other nodes. The old leader reports what it decided or noticed, every
// follower that saw it exit reports that, and the new leader reports its silence. Nothing here affects an election.

const (
	// causeDelay is how long a node waits for the cause of a change before it logs and counts the change.
	causeDelay = time.Second
	// reportRetry and reportPatience say how often, and for how long, a cause is sent to a node that is unreachable.
	reportRetry    = time.Second
	reportPatience = 10 * time.Minute
	// reportTimeout limits one attempt, and so the delay of a leader's shutdown.
	reportTimeout = 500 * time.Millisecond
	// reportBuffer is how many causes can wait to be sent.
	reportBuffer = 16
)

// leaderWatch turns raft's observations into changes of leader. Only Node.observe uses it.
type leaderWatch struct {
	n *Node
	// last is the newest leader that this node has known.
	last failover.Leader
	// ledUntil is the last contact with a majority in a term that this node has led. It is zero while that term lasts.
	ledUntil time.Time
}

// update records the end of this node's term, and a new leader.
func (w *leaderWatch) update(r *raft.Raft) {
	n := w.n
	current := raftgroup.CurrentLeader(r)
	if current == w.last {
		return
	}
	led := w.last.ID == n.cfg.NodeID
	if led && w.ledUntil.IsZero() {
		w.ledUntil = n.group.LastQuorumContact()
		n.explainTermEnd(w.last.Term, n.stepDownCause())
	}
	if current.ID == "" || current.Term <= w.last.Term {
		return
	}
	if w.last.ID != "" {
		lastContact := n.failover.LastHeard(w.last.Term)
		if led {
			lastContact = w.ledUntil
		}
		w.record(current, lastContact)
	}
	w.last = current
	w.ledUntil = time.Time{}
}

func (w *leaderWatch) record(current failover.Leader, lastContact time.Time) {
	n := w.n
	change := leaderchange.Change{
		Time: time.Now(), OldTerm: w.last.Term, Term: current.Term, OldLeader: w.last.ID, NewLeader: current.ID,
	}
	if !lastContact.IsZero() {
		change.Leaderless = change.Time.Sub(lastContact)
	}
	n.leaderChanges.Add(change)
	switch {
	case n.failover.Observed(failover.Loss{Leader: w.last}):
		n.explainTermEnd(w.last.Term, leaderchange.Exited)
	case current.ID == n.cfg.NodeID && n.failover.Observed(failover.Loss{Leader: w.last, Silent: true}):
		// Only the winner can say this. Any other node may have been cut off itself.
		n.explainTermEnd(w.last.Term, leaderchange.Silent)
	}
}

// stepDownCause returns what this node has noticed about the term that it has just stopped leading.
func (n *Node) stepDownCause() leaderchange.Cause {
	switch {
	case n.disk.Failure() != nil:
		return leaderchange.Disk
	case n.wasPaused():
		return leaderchange.Paused
	case time.Since(n.group.LastQuorumContact()) > n.cfg.timeouts().Lease()-raftgroup.MaxMessageGap:
		return leaderchange.LostQuorum
	default:
		return leaderchange.Unknown
	}
}

// wasPaused reports whether this process has just been paused for long enough to lose a lease.
func (n *Node) wasPaused() bool {
	lease := n.cfg.timeouts().Lease()
	return n.pauses.Since(time.Now().Add(-2*lease)) >= lease/2
}

// explainTermEnd records why a term ended, and has it sent to the other nodes.
func (n *Node) explainTermEnd(term uint64, cause leaderchange.Cause) {
	if !n.leaderChanges.Explain(term, cause) {
		return
	}
	select {
	case n.termEnds <- &pb.ReportTermEndRequest{Term: term, Cause: string(cause)}:
	default: // the node has stopped
	}
}

// reportTermEnds sends causes to the other nodes, and publishes this node's changes, until the context ends.
func (n *Node) reportTermEnds(ctx context.Context) error {
	var reports sync.WaitGroup
	defer reports.Wait()
	for ctx.Err() == nil || len(n.termEnds) > 0 { // a leader that shuts down has just queued its cause
		select {
		case <-ctx.Done():
		case <-time.After(clock.UntilTick(causeDelay)):
			n.leaderChanges.Publish(time.Now().Add(-causeDelay))
		case report := <-n.termEnds:
			for _, server := range n.group.Servers() {
				if string(server.ID) != n.cfg.NodeID {
					reports.Go(func() { n.deliverTermEnd(ctx, server.ID, report) })
				}
			}
		}
	}
	n.leaderChanges.Publish(time.Now())
	return nil
}

// deliverTermEnd sends a cause to a node until that succeeds. It makes one attempt even if the context has ended.
func (n *Node) deliverTermEnd(ctx context.Context, id raft.ServerID, report *pb.ReportTermEndRequest) {
	for start := time.Now(); n.group.IsMember(id) && time.Since(start) < reportPatience; {
		err := n.sendTermEnd(context.WithoutCancel(ctx), id, report)
		olderRelease := status.Code(err) == codes.Unimplemented
		if err == nil || olderRelease || !clock.Sleep(ctx, reportRetry) {
			return
		}
	}
}

func (n *Node) sendTermEnd(ctx context.Context, id raft.ServerID, report *pb.ReportTermEndRequest) error {
	conn, err := n.dial(string(id))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	_, err = pb.NewLeadershipServiceClient(conn).ReportTermEnd(ctx, report)
	return err
}

// leadershipService receives the causes that other nodes report.
type leadershipService struct {
	pb.UnimplementedLeadershipServiceServer
	peers *peerService
}

// ReportTermEnd records why a term ended.
func (s *leadershipService) ReportTermEnd(ctx context.Context, r *pb.ReportTermEndRequest) (*pb.ReportTermEndResponse, error) {
	if err := s.peers.authorize(ctx); err != nil {
		return nil, err
	}
	s.peers.n.leaderChanges.Explain(r.GetTerm(), leaderchange.Cause(r.GetCause()))
	return &pb.ReportTermEndResponse{}, nil
}
