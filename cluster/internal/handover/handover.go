// Package handover transfers the leadership to another voter (I32).
//
// It owns the attempt in progress, and whether this node is fit to succeed another leader. It needs the Raft group, the
// disk and its monitor, and a way to survey the other voters.
package handover

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/diskmon"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
	"github.com/honua-io/honua-gitops/internal/leaderchange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Config is what a Manager needs.
type Config struct {
	Group       *raftgroup.Group
	Disk        *storage.Disk
	DiskMonitor *diskmon.Monitor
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
}

// Manager hands over this node's leadership, and tells other leaders whether this node could take over.
type Manager struct {
	cfg Config
	// attempt is this node's newest attempt to hand over, or nil.
	attempt   atomic.Pointer[attempt]
	holdDown  holdDown
	taskStuck atomic.Bool
}

// New returns a Manager.
func New(cfg Config) *Manager { return &Manager{cfg: cfg} }

// SetTaskStuck records whether the leader task of an earlier term has failed to return. Such a node cannot lead.
func (m *Manager) SetTaskStuck(stuck bool) { m.taskStuck.Store(stuck) }

// TaskStuck returns what SetTaskStuck has recorded.
func (m *Manager) TaskStuck() bool { return m.taskStuck.Load() }

// A leader that cannot do its job yields (transfers) the leadership to another voter (I32). The former leader is
// then "held down" for a while, which means that other leaders do not yield the leadership to it. Without the hold-down,
// a fault that affects whichever node leads would pass the leadership around for ever.

var ErrNoSuccessor = errors.New("no voter can take over now: each is unreachable, lags, or has recently handed over itself")

// Yield implements Node.Yield.
func (m *Manager) Yield(ctx context.Context, r *raft.Raft, reason string, candidates []string) error {
	survey := m.Survey(ctx, r, nil)
	successor, found := survey.only(func(v voterDisk) bool {
		return !v.heldDown && slices.Contains(candidates, string(v.server.ID))
	}).Best()
	if !found {
		return ErrNoSuccessor
	}
	m.cfg.Logger.Warn("this leader hands over", "reason", reason, "successor", string(successor.server.ID))
	return m.yieldTo(ctx, r, successor, survey)
}

// yieldTo transfers the leadership to `successor`. It also starts this node's hold-down period, so that the leadership
// does not come straight back.
func (m *Manager) yieldTo(ctx context.Context, r *raft.Raft, successor voterDisk, survey Survey) error {
	ctx, cancel := context.WithTimeout(ctx, m.cfg.Group.StallLimit())
	defer cancel()
	latency := m.cfg.Disk.Latency()
	if write, _ := survey.quorumWrite(max(latency.Last, latency.Pending)); write >= storage.SlowWrite {
		m.askDisk(ctx, successor.server, &pb.DiskSurvey{VoterWriteUs: write.Microseconds()})
	}
	m.holdDown.begin(time.Now())
	return m.TransferTo(ctx, r, successor.server, survey.isQuorum(len(survey.answers)))
}

// impaired reports whether this node knows that it would be unable to deploy if it led.
func (m *Manager) impaired() bool {
	return m.taskStuck.Load() || (m.cfg.Impaired != nil && m.cfg.Impaired())
}

// PassOn transfers the leadership away from this node, which cannot work as leader because its task is stuck. Almost
// any successor is better, so unlike Yield, PassOn accepts a voter that has recently given up the leadership
// (heldDown). It skips only voters that are both held down and impaired: their own task may be stuck, in which case
// they would hand the leadership straight back. If no voter is left, this node stays the leader.
func (m *Manager) PassOn(ctx context.Context, r *raft.Raft) {
	survey := m.Survey(ctx, r, nil)
	successor, found := survey.only(func(v voterDisk) bool { return !v.impaired || !v.heldDown }).Best()
	if !found {
		return
	}
	m.cfg.Logger.Warn("this leader hands over", "reason", "its task of an earlier term is stuck", "successor", string(successor.server.ID))
	if err := m.yieldTo(ctx, r, successor, survey); err != nil {
		m.cfg.Logger.Warn("leadership not transferred", "error", err)
	}
}
