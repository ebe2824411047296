package leader

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// ampleRoom is the free space with which a node is worth a try even if the leader has more: its fault is another one then.
	ampleRoom = 1 << 30
	// transferBackoff is the backoff after a transfer that failed.
	transferBackoff = 5 * time.Second

	msgNoHandover = "the leadership could not be handed over"
)

// handOverIfUnable gives up the leadership if this node cannot store or import a commit. It does so once for each commit,
// so that elections end if no node can.
func (l *controlLoop) handOverIfUnable(ctx context.Context) {
	code := gitsync.Code(gitsync.ErrStorage)
	for _, c := range l.decider.candidates {
		unable := c.Code == code || c.Code == codeImportFailed
		if !unable || l.Yield == nil {
			continue
		}
		to := successors(l.NodeID, l.Group.Voters(), l.decider.peers)
		if len(to) == 0 {
			return
		}
		if last, _ := l.transferred.Swap(c.Branch, c.Commit); last == c.Commit {
			continue
		}
		l.Logger.WarnContext(ctx, "this node cannot store the commit, and hands the leadership over", "commit", c.Commit, "to", to, "error", c.Err)
		cause := leaderchange.Disk
		if c.Code == codeImportFailed {
			cause = leaderchange.Git
		}
		l.workers.Go(func() {
			ctx := leaderchange.WithCause(ctx, cause)
			if err := l.Yield(ctx, "it cannot store commit "+c.Commit, to); err != nil && clock.Sleep(ctx, transferBackoff) { // the term continues
				l.Logger.WarnContext(ctx, msgNoHandover, "to", to, "error", err)
				l.transferred.CompareAndDelete(c.Branch, c.Commit)
			}
		})
		return
	}
}

// successors returns the voters that may take over when the leader cannot store a commit. A voter qualifies if it
// is available, and has more free disk space than the leader or more than ampleRoom bytes. The voter with the most free space
// comes first.
func successors(self string, voters []string, peers map[string]Peer) (found []string) {
	if peers[self].Status == nil {
		return nil
	}
	free := func(id string) int64 { return peers[id].Status.GetFreeBytes() }
	unavailable := unavailableMembers(voters, peers)
	for _, id := range voters {
		if id != self && unavailable[id] == "" && free(id) > min(free(self), ampleRoom) {
			found = append(found, id)
		}
	}
	slices.SortStableFunc(found, func(a, b string) int { return cmp.Compare(free(b), free(a)) })
	return found
}
