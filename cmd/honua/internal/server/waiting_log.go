package server

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// waitingLogPause is the least time between two looks, so that waits of a moment are rarely logged.
const waitingLogPause = time.Second

// logWaiting logs why each deployment waits, and again when that changes. Operators filter their logs for GitWatcher.
func (srv *Server) logWaiting(ctx context.Context) error {
	store := srv.cluster.Store()
	logger := srv.component("reconciler")
	logged := map[string]string{}
	for clock.Tick(ctx, waitingLogPause) {
		if !srv.cluster.Status().CaughtUp {
			continue
		}
		state := store.State()
		codes := map[string]string{}
		for env := range state.Environments() {
			for _, id := range env.Waiting {
				code, reason := waitsFor(state, state.Deployment(id))
				codes[id] = code
				if code != "" && code != logged[id] && !env.Retired {
					logger.InfoContext(ctx, fmt.Sprintf("GitWatcher: deployment %s is waiting", id), "environment", env.Name, "reason", reason)
				}
			}
		}
		logged = codes
	}
	return nil
}

func waitsFor(state *fsm.State, d *fsm.Deployment) (code, reason string) {
	if d.State != fsm.AwaitingApproval {
		return admin.WaitsFor(state, d)
	}
	code = strings.Join(d.ApprovalReasons, ", ")
	return code, fmt.Sprintf("it needs approval (%s): honua deployment approve %s", code, d.ID)
}
