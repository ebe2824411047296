package sim

import (
	"context"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/reconciler/leader"
)

// State implements leader.Executor.
func (p *poller) State() *fsm.State { return p.t.n.state }

// ReadEach implements leader.Executor. Each read takes simulated time, and some versions turn out to need a download.
func (p *poller) ReadEach(ctx context.Context, requests []gitsync.Request, each func(int, *gitsync.Result, error)) {
	w := p.t.n.w
	for i, request := range requests {
		delay := w.between(1, 10)
		if w.harm(0.05, "slow reading") {
			delay = w.between(500, 5000)
		}
		w.sleep(delay)
		if ctx.Err() != nil {
			each(i, nil, ctx.Err())
			continue
		}
		result, err := w.read(p.branch, request)
		if id := p.contentID(request); err == nil && p.isLarge(id) {
			result.Files = nil
			result.Deferred = []string{id}
		}
		each(i, result, err)
	}
}

// fastBranch reports whether each commit needs a download and is polled at once, so that the branch outruns the downloads.
func (w *world) fastBranch() bool { return w.config.Seed%8 == 1 && !w.calm }

// contentID stands for the Git id of an environment's data. Environments with the same variant share a download.
func (p *poller) contentID(request gitsync.Request) string {
	w := p.t.n.w
	v := w.git.commits[w.git.bySHA[request.Commit]].variants[request.Environment]
	switch {
	case v == nil:
		return ""
	case w.fastBranch():
		return request.Environment + "@" + request.Commit
	}
	return strings.ReplaceAll(v.name, " ", "-")
}

// isLarge decides once for each version whether it needs a download.
func (p *poller) isLarge(id string) bool {
	w := p.t.n.w
	if _, decided := p.large[id]; !decided && id != "" {
		share := 0.1
		if w.fastBranch() {
			share = 0.9
		}
		p.large[id] = w.harm(share, "downloads")
	}
	return p.large[id]
}

// Download implements leader.Executor. It is slow, and may be cancelled or killed.
func (p *poller) Download(ctx context.Context, request gitsync.Request) (*gitsync.Result, error) {
	w := p.t.n.w
	for range w.between(1, 12) {
		w.sleep(w.between(500, 1500))
		switch {
		case ctx.Err() != nil:
			w.count("downloads cancelled")
			return nil, ctx.Err()
		case w.harm(0.01, "downloads killed"):
			return nil, gitsync.ErrWorker
		}
	}
	p.large[request.Fetch] = false
	if len(p.pipelines.Pinned()) > 0 {
		w.count("downloads finished while pinned")
	}
	return w.read(p.branch, request)
}

// Go implements leader.Executor.
func (p *poller) Go(work func() func()) {
	p.after(1, func() {
		p.t.n.run(func() {
			then := work()
			p.after(1, func() { p.exclusively(then) })
		})
	})
}

// Found implements leader.Executor.
func (p *poller) Found(_ context.Context, c *leader.Candidate) {
	p.t.decider.Found([]*leader.Candidate{c})
	p.t.kick(2)
}
