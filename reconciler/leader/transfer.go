package leader

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// ampleRoom is the free space with which a node is worth a try even if the leader has more: its fault is another one then.
	ampleRoom = 1 << 30
	// transferPause is the pause after a transfer that failed.
	transferPause = 5 * time.Second
)

// transferIfUnable gives up the leadership if this node cannot store or import a commit. It does so once for each commit,
// so that elections end if no node can.
func (t *tenure) transferIfUnable(ctx context.Context) {
	code := gitsync.Code(gitsync.ErrStorage)
	for _, c := range t.planner.candidates {
		unable := c.Code == code || c.Code == codeImportFailed
		if !unable || t.Transfer == nil {
			continue
		}
		to := successor(t.NodeID, t.Group.Voters(), t.planner.peers)
		if to == "" {
			return
		}
		if last, _ := t.transferred.Swap(c.Branch, c.Commit); last == c.Commit {
			continue
		}
		t.Logger.WarnContext(ctx, "this node cannot store the commit, and hands the leadership over", "commit", c.Commit, "to", to, "error", c.Err)
		t.workers.Go(func() {
			if err := t.Transfer(ctx, to); err != nil && clock.Sleep(ctx, transferPause) { // the term goes on
				t.Logger.WarnContext(ctx, "the leadership could not be handed over", "to", to, "error", err)
				t.transferred.CompareAndDelete(c.Branch, c.Commit)
			}
		})
		return
	}
}

// successor returns the voter that answers and has the most free space, or "" if none has more room than the leader.
func successor(self string, voters []string, peers map[string]Peer) (best string) {
	if peers[self].Status == nil {
		return ""
	}
	room := min(peers[self].Status.GetFreeBytes(), ampleRoom)
	for _, id := range voters {
		if peer := peers[id]; id != self && peer.SilentMs < statusInterval.Milliseconds() && peer.Status.GetFreeBytes() > room {
			best, room = id, peer.Status.GetFreeBytes()
		}
	}
	return best
}
