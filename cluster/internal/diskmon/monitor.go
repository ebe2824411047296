// Package diskmon detects a slow or hung disk, and recreates a Raft log or snapshot that was deleted while the node runs. It
// owns the time of that repair, and needs the disk, the Raft group and a task group.
package diskmon

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// CheckInterval is the time between two checks of the disk.
	CheckInterval = 2 * time.Second
	// probeInterval is how often an idle node measures a disk that was slow. A fast one is not probed.
	probeInterval = 5 * time.Second
	// diskLogInterval is how often the log repeats a problem that lasts.
	diskLogInterval = time.Minute
	// freshWrite is how long a finished write counts as a measurement of the present.
	freshWrite = time.Second
)

// errHung means that a write has lasted longer than health.HungWrite.
var errHung = errors.New("this node's disk hangs")

// Config is what a Monitor needs.
type Config struct {
	Group         *raftgroup.Group
	Disk          *storage.Disk
	Tasks         *task.Group
	DataDirectory string
	Logger        *slog.Logger
}

// Monitor watches the disk that holds the Raft log.
type Monitor struct {
	cfg Config
	// writes is notified when a write to the log or the votes has ended.
	writes task.Signal
	// logRewritten is when the log was last recreated after a deletion, in Unix nanoseconds.
	logRewritten atomic.Int64
}

// New returns a Monitor. The disk must call its method AfterWrite.
func New(cfg Config) *Monitor { return &Monitor{cfg: cfg} }

// Health returns the disk's condition. It uses the fastest of the recent writes, so that a burst of large ones raises no
// alarm.
func (m *Monitor) Health() health.Disk {
	latency := m.cfg.Disk.Latency()
	write := latency.Min
	if latency.Last > health.HungWrite { // it was reported as hung, and its end is no recovery
		write = latency.Last
	}
	return health.Disk{Fsync: write / storage.SyncsPerWrite, Writing: latency.Pending}
}

// Measure returns how long a write takes now. Unless one has just finished, it waits for the next, and starts one if none
// is in progress. So a hung disk gives an error when the context ends, and is left with one probe at most.
func (m *Monitor) Measure(ctx context.Context) (time.Duration, error) {
	written := m.writes.Changed()
	latency := m.cfg.Disk.Latency()
	idle := latency.Pending == 0
	if idle && time.Since(latency.LastAt) < freshWrite {
		return max(latency.Last, latency.Median), nil
	}
	if idle && !m.cfg.Tasks.Go(func() { _ = m.cfg.Disk.Probe() }) { // a failed write already stops the node
		return 0, failure.ErrStopping
	}
	select {
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	case <-written:
	}
	latency = m.cfg.Disk.Latency()
	return max(latency.Last, latency.Median), m.cfg.Disk.Failure()
}

// Err returns an error if this node's disk hangs, and callers are better served by another node. That is not so while
// it leads: it either hands over, or every other node depends on it.
func (m *Monitor) Err() error {
	if !m.Health().Hangs() || !m.cfg.Group.Follows() {
		return nil
	}
	return errHung
}

// Probe is like Err, but waits for a new write to end.
func (m *Monitor) Probe(ctx context.Context) error {
	if err := m.Err(); err != nil || !m.cfg.Group.Follows() {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, health.HungWrite, errHung)
	defer cancel()
	err := m.cfg.Tasks.Do(ctx, m.cfg.Disk.Probe)
	if errors.Is(err, errHung) {
		return err
	}
	return nil // the call itself reports any other failure
}

// Slow reports whether this node follows with a slow disk, so that the leader handles changes sooner.
func (m *Monitor) Slow() bool { return m.Health().Slow() && m.cfg.Group.Follows() }

// AfterWrite runs after each write to the log or the votes, on the writer's goroutine.
func (m *Monitor) AfterWrite() {
	m.cfg.Group.AdaptElectionTimeout()
	m.writes.Notify()
}

// Run logs when the disk is slow, hangs or recovers.
func (m *Monitor) Run(ctx context.Context) error {
	var probes sync.WaitGroup
	defer probes.Wait()
	loggedAt := map[string]time.Time{} // by code: a very slow disk is slow and hung in turns
	for clock.Tick(ctx, CheckInterval) {
		m.cfg.Group.AdaptElectionTimeout() // a slow vote may have expired
		if needsProbe(m.cfg.Disk.Latency()) {
			probes.Go(func() { _ = m.cfg.Disk.Probe() }) // a failed write already stops the node
		}
		findings := m.Health().Findings()
		if len(findings) == 0 && len(loggedAt) > 0 {
			m.cfg.Logger.Info("this node's disk has recovered")
			clear(loggedAt)
		}
		for _, f := range findings {
			if time.Since(loggedAt[f.Code]) < diskLogInterval {
				continue
			}
			m.cfg.Logger.Warn("this node's disk is slow or hangs", "code", f.Code, "problem", f.Message, "remedy", f.Remedy,
				"directory", m.cfg.DataDirectory, "election_timeout", m.cfg.Group.ElectionTimeout().Round(time.Millisecond))
			loggedAt[f.Code] = time.Now()
		}
	}
	return nil
}

// needsProbe reports whether a slow write has to be confirmed or refuted, and raft writes nothing that would do so.
func needsProbe(l storage.Latency) bool {
	slow := max(l.Last, l.Median) >= storage.SlowWrite
	return slow && l.Pending == 0 && time.Since(l.LastAt) >= probeInterval
}

// logRewriteNotice is how long Warnings keeps reporting that a deleted Raft log was recreated.
const logRewriteNotice = 24 * time.Hour

// WatchFiles periodically checks whether the open Raft log file or the newest snapshot was deleted, and recreates it if
// possible. Writes to a deleted file still succeed, but are lost at the next restart.
func (m *Monitor) WatchFiles(ctx context.Context) error {
	for clock.Tick(ctx, CheckInterval) {
		m.keepLogFile()
		m.keepSnapshot(ctx)
	}
	return nil
}

// directoryIntact reports whether the data directory is still this node's. If all of it is gone, no file is recreated.
func (m *Monitor) directoryIntact() bool {
	_, err := identity.Read(m.cfg.DataDirectory)
	return err == nil
}

func (m *Monitor) keepLogFile() {
	rewritten, err := m.cfg.Disk.KeepLogFile(m.directoryIntact)
	switch {
	case err != nil:
		m.cfg.Logger.Error("the Raft log was deleted or replaced", "error", err)
	case rewritten:
		m.logRewritten.Store(time.Now().UnixNano())
		m.cfg.Logger.Error("the Raft log was deleted, and has been written again", "directory", m.cfg.DataDirectory)
	}
}

func (m *Monitor) keepSnapshot(ctx context.Context) {
	if !m.cfg.Disk.SnapshotDeleted() || m.cfg.Disk.Failure() != nil || !m.directoryIntact() {
		return
	}
	// Raft refuses for a while after a start, and during a change of the members. The next check tries again.
	if err := m.cfg.Group.Await(ctx, func() raft.Future { return m.cfg.Group.Raft().Snapshot() }); err != nil {
		m.cfg.Logger.Debug("the deleted Raft snapshot is not replaced yet", "error", err)
		return
	}
	m.cfg.Logger.Error("the newest Raft snapshot was deleted, and has been written again", "directory", m.cfg.DataDirectory)
}

// Warnings returns a message for the operator if the Raft log was recently deleted.
func (m *Monitor) Warnings() []string {
	at := m.logRewritten.Load()
	if at == 0 || time.Since(time.Unix(0, at)) >= logRewriteNotice {
		return nil
	}
	return []string{health.LogDeleted.With(health.UTC(time.Unix(0, at))).String()}
}
