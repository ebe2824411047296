package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	diskCheckInterval = 2 * time.Second
	// diskProbeInterval is how often an idle node measures a disk that was slow. A fast one is not probed.
	diskProbeInterval = 5 * time.Second
	// diskLogInterval is how often the log repeats a problem that lasts.
	diskLogInterval = time.Minute
	// freshWrite is how long a finished write counts as a measurement of the present.
	freshWrite = time.Second
)

var errDiskHangs = errors.New("this node's disk hangs")

// diskHealth takes the fastest of the recent writes, so that a burst of large ones raises no alarm.
func (n *Node) diskHealth() health.Disk {
	latency := n.disk.Latency()
	write := latency.Min
	if latency.Last > health.HungWrite { // it was reported as hung, and its end is no recovery
		write = latency.Last
	}
	return health.Disk{Fsync: write / storage.SyncsPerWrite, Writing: latency.Pending}
}

// measureDisk returns how long a write takes now. Unless one has just finished, it waits for the next, and starts one if
// none is under way. So a hung disk gives an error when the context ends, and is left with one probe at most.
func (n *Node) measureDisk(ctx context.Context) (time.Duration, error) {
	written := n.writes.Changed()
	latency := n.disk.Latency()
	idle := latency.Pending == 0
	if idle && time.Since(latency.LastAt) < freshWrite {
		return max(latency.Last, latency.Median), nil
	}
	if idle && !n.tasks.Go(func() { _ = n.disk.Probe() }) { // a failed write already stops the node
		return 0, ErrStopping
	}
	select {
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	case <-written:
	}
	latency = n.disk.Latency()
	return max(latency.Last, latency.Median), n.disk.Failure()
}

// DiskError returns an error if this node's disk hangs, and callers are better served by another node. That is not so while
// it leads: it either hands over, or every other node depends on it.
func (n *Node) DiskError() error {
	if !n.diskHealth().Hangs() || !n.group.Follows() {
		return nil
	}
	return errDiskHangs
}

// ProbeDisk is like DiskError, but waits for a new write to end.
func (n *Node) ProbeDisk(ctx context.Context) error {
	if err := n.DiskError(); err != nil || !n.group.Follows() {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, health.HungWrite, errDiskHangs)
	defer cancel()
	err := n.tasks.Do(ctx, n.disk.Probe)
	if errors.Is(err, errDiskHangs) {
		return err
	}
	return nil // the call itself reports any other failure
}

// DiskSlow reports whether this node follows with a slow disk, so that the leader answers changes sooner.
func (n *Node) DiskSlow() bool { return n.diskHealth().Slow() && n.group.Follows() }

// afterWrite runs after each write to the log or the votes, on the writer's goroutine.
func (n *Node) afterWrite() {
	n.group.AdaptElectionTimeout()
	n.writes.Notify()
}

// monitorDisk logs when the disk is slow, hangs or recovers.
func (n *Node) monitorDisk(ctx context.Context) error {
	var probes sync.WaitGroup
	defer probes.Wait()
	loggedAt := map[string]time.Time{} // by code: a very slow disk is slow and hung in turns
	for clock.Tick(ctx, diskCheckInterval) {
		n.group.AdaptElectionTimeout() // a slow vote may have expired
		if needsProbe(n.disk.Latency()) {
			probes.Go(func() { _ = n.disk.Probe() }) // a failed write already stops the node
		}
		findings := n.diskHealth().Findings()
		if len(findings) == 0 && len(loggedAt) > 0 {
			n.log.Info("this node's disk has recovered")
			clear(loggedAt)
		}
		for _, f := range findings {
			if time.Since(loggedAt[f.Code]) < diskLogInterval {
				continue
			}
			n.log.Warn("this node's disk is slow or hangs", "code", f.Code, "problem", f.Message, "remedy", f.Remedy,
				"directory", n.cfg.DataDirectory, "election_timeout", n.group.ElectionTimeout().Round(time.Millisecond))
			loggedAt[f.Code] = time.Now()
		}
	}
	return nil
}

// needsProbe reports whether a slow write has to be confirmed or refuted, and raft writes nothing that would do so.
func needsProbe(l storage.Latency) bool {
	slow := max(l.Last, l.Median) >= storage.SlowWrite
	return slow && l.Pending == 0 && time.Since(l.LastAt) >= diskProbeInterval
}
