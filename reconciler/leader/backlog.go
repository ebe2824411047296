package leader

import (
	"context"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
)

const (
	// maxOvertaken is how many heads in a row may be replaced before they are on record. Then the poller waits, or data that
	// change faster than they are compared and transferred would never be deployed.
	maxOvertaken = 3
	// maxCatchUp limits that wait, because the next commit may correct what takes so long.
	maxCatchUp = 15 * time.Minute
)

// backlog notices that a branch moves faster than its commits are recorded.
type backlog struct {
	head string
	// environments are those for which the head has to be recorded.
	environments []string
	overtaken    int
}

func (b *backlog) polled(state *fsm.State, poll Poll, candidates []*Candidate) {
	switch {
	case b.recorded(state):
		b.overtaken = 0
	case poll.Head != b.head:
		b.overtaken++
	}
	b.head, b.environments = poll.Head, nil
	for _, c := range candidates {
		if c.Code == "" && !c.Absent {
			b.environments = append(b.environments, c.Environment)
		}
	}
}

func (b *backlog) recorded(state *fsm.State) bool {
	return !slices.ContainsFunc(b.environments, func(name string) bool {
		env := state.Environment(name)
		return env != nil && env.LatestCommit != b.head
	})
}

// catchUp puts off the next poll until the head is on record, if too many were overtaken. It reports whether the planner needs
// a poll to go on. The whole branch waits, because a gate needs the same commit in two environments.
func (p *poller) catchUp(ctx context.Context, repository Repository, b *backlog) (kicked bool) {
	if b.overtaken < maxOvertaken {
		return false
	}
	p.Logger.InfoContext(ctx, "commits come faster than they can be planned: the next poll waits for this one", "branch", p.watcher.branch, "commit", b.head)
	timer := time.NewTimer(maxCatchUp)
	defer timer.Stop()
	for {
		changed := p.Store.Changed()
		if b.recorded(p.Store.State()) {
			return false
		}
		select {
		case <-ctx.Done():
			return false
		case <-timer.C:
			return false
		case <-p.kicked:
			return true
		case read := <-p.reviewer.reads:
			read(repository)
		case <-changed:
		}
	}
}
