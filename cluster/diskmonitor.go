package cluster

import (
	"context"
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
)

// diskHealth takes the fastest of the recent writes, so that a burst of large ones raises no alarm.
func (n *Node) diskHealth() health.Disk {
	latency := n.disk.Latency()
	return health.Disk{Fsync: latency.Min / storage.SyncsPerWrite, Writing: latency.Pending}
}

// monitorDisk logs when the disk is slow, hangs or recovers.
func (n *Node) monitorDisk(ctx context.Context) error {
	var probes sync.WaitGroup
	defer probes.Wait()
	var loggedCode string
	var loggedAt time.Time
	for clock.Tick(ctx, diskCheckInterval) {
		n.adaptElectionTimeout() // a slow vote may have expired
		if needsProbe(n.disk.Latency()) {
			probes.Go(func() { _ = n.disk.Probe() }) // a failed write already stops the node
		}
		findings := n.diskHealth().Findings()
		if len(findings) == 0 && loggedCode != "" {
			n.log.Info("this node's disk has recovered")
			loggedCode = ""
		}
		for _, f := range findings {
			if f.Code == loggedCode && time.Since(loggedAt) < diskLogInterval {
				continue
			}
			n.log.Warn("this node's disk is slow or hangs", "code", f.Code, "problem", f.Message, "remedy", f.Remedy,
				"directory", n.cfg.DataDirectory, "election_timeout", n.electionTimeout().Round(time.Millisecond))
			loggedCode = f.Code
			loggedAt = time.Now()
		}
	}
	return nil
}

// needsProbe reports whether a slow write has to be confirmed or refuted, and raft writes nothing that would do so.
func needsProbe(l storage.Latency) bool {
	slow := max(l.Last, l.Median) >= storage.SyncsPerWrite*health.SlowFsync
	return slow && l.Pending == 0 && time.Since(l.LastAt) >= diskProbeInterval
}
