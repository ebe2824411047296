// Package termend finds out why the leader changed. It owns the history of those changes, and needs the Raft group, the
// disk, the observations of package failover, the pauses of this process, and connections to the other nodes.
//
// A node that knows why a term ended tells all other nodes. The old leader reports what it decided or noticed, every
// follower that saw it exit reports that, and the new leader reports its silence. Nothing here affects an election.
package termend

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/cluster/internal/failover"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/pauses"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Config is what a Recorder needs.
type Config struct {
	Group    *raftgroup.Group
	Disk     *storage.Disk
	Failover *failover.Coordinator
	Pauses   *pauses.Monitor
	// Dial returns the gRPC connection to a node.
	Dial   func(nodeID string) (*grpc.ClientConn, error)
	Logger *slog.Logger
}

// Recorder records the changes of leader, and their causes.
type Recorder struct {
	cfg     Config
	history *leaderchange.History
	// unsent has the causes that are yet to be sent to the other nodes.
	unsent chan *pb.ReportTermEndRequest

	// last is the newest leader that this node has known. Only Observe uses it, and the fields below.
	last failover.Leader
	// ledUntil is the last contact with a majority in a term that this node has led. It is zero while that term lasts.
	ledUntil time.Time
	// lostAt is the last message before this node gave up on that leader, or zero. regainedAt is when it came back.
	lostAt, regainedAt time.Time
}

// New returns a Recorder with an empty history.
func New(cfg Config) *Recorder {
	return &Recorder{
		cfg:     cfg,
		history: leaderchange.NewHistory(cfg.Logger),
		unsent:  make(chan *pb.ReportTermEndRequest, reportBuffer),
	}
}

// History returns the changes of leader that this node has seen.
func (r *Recorder) History() *leaderchange.History { return r.history }

// Observe records the end of this node's term, and a new leader. Only one goroutine may call it.
func (r *Recorder) Observe(current failover.Leader) {
	if current == r.last {
		if r.regainedAt.IsZero() {
			r.regainedAt = time.Now()
		}
		return
	}
	r.noteLoss()
	led := r.last.ID == r.cfg.Group.Self()
	if led && r.ledUntil.IsZero() {
		r.ledUntil = r.cfg.Group.LastQuorumContact()
		r.Explain(r.last.Term, r.stepDownCause())
	}
	if current.ID == "" || current.Term <= r.last.Term {
		return
	}
	if r.last.ID != "" {
		lastContact := r.lostAt
		if led {
			lastContact = r.ledUntil
		}
		r.record(current, lastContact)
	}
	r.last = current
	r.ledUntil = time.Time{}
	r.lostAt = time.Time{}
}

// noteLoss records since when this node has been without its last leader. Heartbeats that a partition has delayed make
// that leader appear again for a moment. They do not end the outage: only a contact that outlasts a lease does.
func (r *Recorder) noteLoss() {
	heard := r.cfg.Failover.LastHeard(r.last.Term)
	recovered := !r.regainedAt.IsZero() && heard.Sub(r.regainedAt) > r.cfg.Group.Timeouts().Lease()
	if r.lostAt.IsZero() || recovered {
		r.lostAt = heard
	}
	r.regainedAt = time.Time{}
}

func (r *Recorder) record(current failover.Leader, lastContact time.Time) {
	change := leaderchange.Change{
		Time: time.Now(), OldTerm: r.last.Term, Term: current.Term, OldLeader: r.last.ID, NewLeader: current.ID,
	}
	if current.ID == r.cfg.Group.Self() && !lastContact.IsZero() { // any other node may have been away itself
		change.Leaderless = change.Time.Sub(lastContact)
	}
	r.history.Add(change)
	switch {
	case r.cfg.Failover.Deposed(r.last.Term):
		r.Explain(r.last.Term, leaderchange.Network)
	case r.cfg.Failover.Observed(failover.Loss{Leader: r.last}):
		r.Explain(r.last.Term, leaderchange.Exited)
	case current.ID == r.cfg.Group.Self() && r.cfg.Failover.Observed(failover.Loss{Leader: r.last, Silent: true}):
		// Only the winner can say this. Any other node may have been cut off itself.
		r.Explain(r.last.Term, leaderchange.Silent)
	}
}

// stepDownCause returns what this node has noticed about the term that it has just stopped leading.
func (r *Recorder) stepDownCause() leaderchange.Cause {
	switch {
	case r.cfg.Disk.Failure() != nil:
		return leaderchange.Disk
	case r.WasPaused():
		return leaderchange.Paused
	case time.Since(r.cfg.Group.LastQuorumContact()) > r.cfg.Group.Timeouts().Lease()-raftgroup.MaxMessageGap:
		return leaderchange.LostQuorum
	default:
		return leaderchange.Unknown
	}
}

// WasPaused reports whether this process has just been paused for long enough to lose a lease.
func (r *Recorder) WasPaused() bool {
	lease := r.cfg.Group.Timeouts().Lease()
	return r.cfg.Pauses.Since(time.Now().Add(-2*lease)) >= lease/2
}

const (
	// CauseDelay is how long a node waits for the cause of a change before it logs and counts the change.
	CauseDelay = time.Second
	// reportRetry and reportExpiry say how often, and for how long, a cause is sent to a node that is unreachable.
	reportRetry  = time.Second
	reportExpiry = 10 * time.Minute
	// reportTimeout limits one attempt, and so the delay of a leader's shutdown.
	reportTimeout = 500 * time.Millisecond
	// reportBuffer is how many causes can wait to be sent.
	reportBuffer = 16
)

// Explain records why a term ended, and has it sent to the other nodes.
func (r *Recorder) Explain(term uint64, cause leaderchange.Cause) {
	if !r.history.Explain(term, cause) {
		return
	}
	select {
	case r.unsent <- &pb.ReportTermEndRequest{Term: term, Cause: string(cause)}:
	default: // the node has stopped
	}
}

// Run sends causes to the other nodes, and publishes this node's changes, until the context ends.
func (r *Recorder) Run(ctx context.Context) error {
	var reports sync.WaitGroup
	defer reports.Wait()
	for ctx.Err() == nil || len(r.unsent) > 0 { // drain the queue at shutdown, so that peers learn why this leader left
		select {
		case <-ctx.Done():
		case <-time.After(clock.UntilTick(CauseDelay)):
			r.history.Publish(time.Now().Add(-CauseDelay))
		case report := <-r.unsent:
			for _, server := range r.cfg.Group.Servers() {
				if string(server.ID) != r.cfg.Group.Self() {
					reports.Go(func() { r.deliverTermEnd(ctx, server.ID, report) })
				}
			}
		}
	}
	r.history.Publish(time.Now())
	return nil
}

// deliverTermEnd sends a cause to a node until that succeeds. It makes one attempt even if the context has ended.
func (r *Recorder) deliverTermEnd(ctx context.Context, id raft.ServerID, report *pb.ReportTermEndRequest) {
	for start := time.Now(); r.cfg.Group.IsMember(id) && time.Since(start) < reportExpiry; {
		err := r.sendTermEnd(context.WithoutCancel(ctx), id, report)
		if err == nil || !clock.Sleep(ctx, reportRetry) {
			return
		}
	}
}

func (r *Recorder) sendTermEnd(ctx context.Context, id raft.ServerID, report *pb.ReportTermEndRequest) error {
	conn, err := r.cfg.Dial(string(id))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, reportTimeout)
	defer cancel()
	_, err = pb.NewLeadershipServiceClient(conn).ReportTermEnd(ctx, report)
	return err
}
