package leader

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync/retryafter"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// gitRetryAfter returns the Git server's last Retry-After.
func (l *controlLoop) gitRetryAfter() retryafter.Pause {
	return l.access.retryAfter(l.Store.State().Settings()).Current()
}

// shareRetryAfter tells a follower of an active Retry-After, or of its early end, so that both outlast this leader. It is
// called after every status request, because a follower forgets it when it restarts.
func (l *controlLoop) shareRetryAfter(ctx context.Context, id string) {
	pause := l.gitRetryAfter()
	left := time.Until(pause.Until).Milliseconds()
	ended := l.access.retryAfter(l.Store.State().Settings()).EndedEarly()
	if (left <= 0 && !ended) || l.Repositories == nil || !slices.Contains(l.otherVoters(), id) {
		return
	}
	request := &pb.CheckRepositoryRequest{PauseMs: left, PauseReason: truncate(pause.Text, maxErrorText), EndPause: ended}
	l.workers.Go(func() { l.votersWithGit(ctx, []string{id}, request) })
}

// syncAttemptInterval is the least time between two attempts that ignore a Retry-After.
const syncAttemptInterval = time.Minute

// tryDespiteRetryAfter makes one attempt during a Retry-After, if an operator has run `environment sync` since the last
// poll. A maintenance page may ask for an hour, and be gone in seconds. Success ends the delay.
func (p *poller) tryDespiteRetryAfter(ctx context.Context, state *fsm.State) {
	since := p.auditSeen
	p.auditSeen = state.Meta().AuditSequence
	shared := p.access.retryAfter(state.Settings())
	if !shared.Current().Active() || !syncedSince(state, p.watcher.branch, since) || !p.access.claimAttempt(time.Now()) {
		return
	}
	var own retryafter.Tracker
	if _, err := p.tryRepository(retryafter.NewContext(ctx, &own), p.watcher.branch, false); err != nil {
		shared.Extend(own.Current())
		return
	}
	shared.End()
}

// syncedSince reports whether the audit log has an operator's request to poll a branch, after a sequence number.
func syncedSince(state *fsm.State, branch string, sequence uint64) bool {
	for r := range state.AuditBack(math.MaxUint64) {
		if r.Sequence <= sequence {
			break
		}
		isSync := r.Action == "environment.sync" || r.Action == "environment.lift_hold"
		if env := state.Environment(r.Environment); isSync && r.Authentication != "webhook" && env != nil && env.Branch == branch {
			return true
		}
	}
	return false
}

// claimAttempt reports whether the caller may ignore a Retry-After now.
func (a *gitAccess) claimAttempt(now time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if now.Sub(a.lastAttempt) < syncAttemptInterval {
		return false
	}
	a.lastAttempt = now
	return true
}
