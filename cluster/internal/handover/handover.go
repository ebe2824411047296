// Package handover transfers the leadership to another voter (I32).
//
// It owns the attempt in progress, and whether this node is fit to succeed another leader. It needs the Raft group, the
// disk and its monitor, and a way to survey the other voters.
package handover

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/diskmon"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Config is what a Manager needs.
type Config struct {
	Group       *raftgroup.Group
	Disk        *storage.Disk
	DiskMonitor *diskmon.Monitor
	HoldDown    *HoldDown
	Tasks       *task.Group
	Logger      *slog.Logger
	// Self returns the identity of this process.
	Self func() peerconn.Identity
	// Leading returns this node's established term, or nil.
	Leading func() *raftgroup.Term
	// SurveyPeer sends a survey to another voter, whose Manager responds with Report.
	SurveyPeer func(ctx context.Context, nodeID string, survey *pb.DiskSurvey) (*pb.GetPeerStateResponse, error)
	// TermEnded is called with the cause of a handover, once the successor has accepted it.
	TermEnded func(term uint64, cause leaderchange.Cause)
	// Impaired reports whether this node would be unable to deploy if it led. It can be nil.
	Impaired func() bool
	// RollbackWaits reports whether a rollback needs the leader's next step.
	RollbackWaits func() bool
}

// Manager hands over this node's leadership, and tells other leaders whether this node could take over.
type Manager struct {
	cfg Config
	// attempt is this node's newest attempt to hand over, or nil.
	attempt   atomic.Pointer[attempt]
	taskStuck atomic.Bool
}

// New returns a Manager.
func New(cfg Config) *Manager { return &Manager{cfg: cfg} }

// SetTaskStuck records whether the leader task of an earlier term has failed to return. Such a node cannot lead.
func (m *Manager) SetTaskStuck(stuck bool) { m.taskStuck.Store(stuck) }

// TaskStuck returns what SetTaskStuck has recorded.
func (m *Manager) TaskStuck() bool { return m.taskStuck.Load() }

// impaired reports whether this node knows that it would be unable to deploy if it led.
func (m *Manager) impaired() bool {
	return m.taskStuck.Load() || (m.cfg.Impaired != nil && m.cfg.Impaired())
}

// ErrNoSuccessor means that no voter is eligible, so this node remains the leader.
var ErrNoSuccessor = errors.New("no voter can take over now: each is unreachable, lags, or has recently handed over itself")

// Request describes a handover.
type Request struct {
	Trigger Trigger
	// Cause is recorded in the history of leader changes. Reason is logged, unless the handover is Planned.
	Cause  leaderchange.Cause
	Reason string
	// Successor is an operator's choice for a Planned handover, or nil.
	Successor *raft.Server
	// Candidates are the voters that may succeed an Impaired leader.
	Candidates []string
	// Survey is one that the caller has just made, or nil.
	Survey *Survey

	rollbackWaits bool
}

// HandOver chooses a successor, and transfers the leadership to it.
func (m *Manager) HandOver(ctx context.Context, r Request) error {
	if r.Trigger == Planned {
		successor := m.plannedSuccessor(ctx, r)
		return m.transfer(ctx, r.Cause, successor, m.cfg.Group.OthersFormQuorum())
	}

	survey := r.Survey
	if survey == nil {
		survey = new(m.Survey(ctx))
	}
	r.rollbackWaits = m.cfg.RollbackWaits()
	successor, found := chooseSuccessor(r, *survey)
	if !found {
		return ErrNoSuccessor
	}
	latency := m.cfg.Disk.Latency()
	ownWrite := max(latency.Last, latency.Pending)
	m.cfg.Logger.Warn("this leader hands over", "reason", r.Reason, "successor", string(successor.server.ID),
		"write", ownWrite.Round(time.Millisecond), "successor_write", successor.write.Round(time.Millisecond))

	ctx, cancel := context.WithTimeout(ctx, m.cfg.Group.StallLimit())
	defer cancel()
	if write, _ := survey.quorumWrite(ownWrite); write >= storage.SlowWrite {
		// The successor needs votes from slow disks, so have it lengthen its election timeout.
		m.surveyVoter(ctx, successor.server, &pb.DiskSurvey{VoterWriteUs: write.Microseconds()})
	}
	m.cfg.HoldDown.Begin(time.Now())
	return m.transfer(ctx, r.Cause, &successor.server, survey.isQuorum(len(survey.responses)))
}

// TryHandOver is like HandOver, but logs a failed transfer instead of returning it.
func (m *Manager) TryHandOver(ctx context.Context, r Request) {
	if err := m.HandOver(ctx, r); err != nil && !errors.Is(err, ErrNoSuccessor) {
		m.cfg.Logger.Warn("leadership not transferred", "error", err)
	}
}

// plannedSuccessor returns nil if no up-to-date voter responds within half of the remaining time.
func (m *Manager) plannedSuccessor(ctx context.Context, r Request) *raft.Server {
	if r.Successor != nil {
		return r.Successor
	}
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	if successor, found := chooseSuccessor(r, m.surveyUntil(ctx, voterReport.ideal)); found {
		return &successor.server
	}
	return nil
}

// A leader that cannot do its job yields (transfers) the leadership to another voter (I32). The former leader is
// then "held down" for a while, which means that other leaders do not yield the leadership to it. Without the hold-down,
// a fault that affects whichever node leads would pass the leadership around for ever.

const (
	// MinHoldDown is the hold-down after a first handover. The period doubles each time that the node
	// gives up the leadership again, up to maxHoldDown.
	MinHoldDown = 30 * time.Second
	maxHoldDown = 30 * time.Minute
)

// HoldDown tracks the period after a node has given up the leadership, during which other leaders do not choose that
// node as their successor. It also begins when a node replaces an unreachable leader; see package failover.
type HoldDown struct {
	mu     sync.Mutex
	length time.Duration
	until  time.Time
}

// Begin starts the period, or renews it.
func (h *HoldDown) Begin(now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case now.Sub(h.until) > maxHoldDown:
		h.length = MinHoldDown
	case now.After(h.until): // during the hold-down, this is only a retry of the same handover
		h.length = min(2*h.length, maxHoldDown)
	}
	h.until = now.Add(h.length)
}

// Active reports whether the period is running.
func (h *HoldDown) Active(now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return now.Before(h.until)
}
