package diskmon

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// logRewriteNotice is how long Warnings keeps reporting that a deleted Raft log was recreated.
const logRewriteNotice = 24 * time.Hour

// WatchLogFile periodically checks whether the open Raft log file was deleted, and recreates it if possible. Writes to
// a deleted file still succeed, but are lost at the next restart.
func (m *Monitor) WatchLogFile(ctx context.Context) error {
	for clock.Tick(ctx, CheckInterval) {
		rewritten, err := m.cfg.Disk.KeepLogFile(func() bool {
			_, err := identity.Read(m.cfg.DataDirectory)
			return err == nil
		})
		switch {
		case err != nil:
			m.cfg.Logger.Error("the Raft log was deleted or replaced", "error", err)
		case rewritten:
			m.logRewritten.Store(time.Now().UnixNano())
			m.cfg.Logger.Error("the Raft log was deleted, and has been written again", "directory", m.cfg.DataDirectory)
		}
	}
	return nil
}

// Warnings returns a message for the operator if the Raft log was recently deleted.
func (m *Monitor) Warnings() []string {
	at := m.logRewritten.Load()
	if at == 0 || time.Since(time.Unix(0, at)) >= logRewriteNotice {
		return nil
	}
	return []string{health.LogDeleted.With(health.UTC(time.Unix(0, at))).String()}
}
