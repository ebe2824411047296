package leader

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// firstGitBackoff is how long the leader waits after a failed poll before it tries Git again. Further pauses double, up
	// to gitsync.MaxBackoff.
	firstGitBackoff = 5 * time.Second
	// finalGitTimeout is the timeout of the leader's final attempt to reach Git before it hands over. It is short because I32
	// requires deployments to resume within a minute of the first failed attempt. If the network drops packets, the
	// timeouts of the earlier attempts have used up most of that minute.
	finalGitTimeout = 3 * time.Second
	// maxRecheckBackoff is the longest time between two retries by a follower that has failed to read Git (see recheck).
	// It limits how long `honua status` keeps reporting a node whose access to Git has been repaired.
	maxRecheckBackoff = time.Minute
)

// recordPollResult records whether this node could read Git in the given poll. The first poll with a gitFault starts the search
// for a voter that can take over as leader, and the first poll without one stops that search. `err` is nil if looking up
// the head of the branch succeeded, even if the fetch then failed.
func (p *poller) recordPollResult(ctx context.Context, poll Poll, err error) {
	var fault *gitFault
	// A Git server that sends Retry-After is reachable, so the leader waits instead of handing over.
	if poll.Code != "" && !p.gitRetryAfter().Active() {
		fault = faultOf(poll.Branch, err == nil, poll.Code, poll.Err)
	}
	p.access.record(poll.Branch, fault)
	switch {
	case fault != nil:
		p.fault.Store(fault)
		p.searchSuccessor(ctx)
	case p.stopSearch != nil:
		p.stopSearch()
		p.stopSearch = nil
	}
}

// searchSuccessor starts a goroutine that looks for a voter that can read the branch, with exponential backoff. It does nothing
// if a search is already running.
func (p *poller) searchSuccessor(ctx context.Context) {
	if p.stopSearch != nil || p.Repositories == nil || p.Yield == nil {
		return
	}
	ctx, p.stopSearch = context.WithCancel(ctx)
	p.workers.Go(func() {
		pauses := backoff.ExponentialBackOff{InitialInterval: firstGitBackoff, Multiplier: 2, MaxInterval: gitsync.MaxBackoff}
		for clock.Sleep(ctx, pauses.NextBackOff()) {
			if p.handOverForGit(ctx, *p.fault.Load()) {
				pauses.InitialInterval = 2 * firstGitBackoff
				pauses.Reset()
			}
		}
	})
}

// handOverForGit hands the leadership over if this node still cannot read the branch, but another voter can (I32). It reports
// whether it found such a voter, even if the handover itself failed.
func (p *poller) handOverForGit(ctx context.Context, fault gitFault) (found bool) {
	others := p.otherVoters()
	recovered := func(within time.Duration) bool {
		ctx, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		_, err := p.tryRepository(ctx, fault.branch, fault.fetch)
		if err == nil {
			p.kick() // the next poll may be minutes away
		}
		return err == nil
	}
	if len(others) == 0 || recovered(checkTimeout) || p.gitRetryAfter().Active() {
		return false
	}
	able := p.votersWithGit(ctx, others, &pb.CheckRepositoryRequest{Branch: fault.branch, Fetch: fault.fetch})
	// Try once more from this node: the Git server may have been down for all nodes, and have come back just before the
	// other voters tried.
	if len(able) == 0 || recovered(finalGitTimeout) || p.gitRetryAfter().Active() || ctx.Err() != nil {
		return false
	}
	if err := p.Yield(leaderchange.WithCause(ctx, leaderchange.Git), "it cannot read the repository: "+fault.text, able); err != nil && ctx.Err() == nil {
		p.Logger.WarnContext(ctx, msgNoHandover, "to", able, "error", err)
	}
	return true
}

func (l *controlLoop) otherVoters() []string {
	return slices.DeleteFunc(slices.Clone(l.Group.Voters()), func(id string) bool { return id == l.NodeID })
}

// votersWithGit has the given voters try the repository once, and returns those that succeed, sorted.
func (l *controlLoop) votersWithGit(ctx context.Context, voters []string, request *pb.CheckRepositoryRequest) (able []string) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout+statusInterval)
	defer cancel()
	var (
		mu     sync.Mutex
		asking sync.WaitGroup
	)
	for _, id := range voters {
		asking.Go(func() {
			node, err := l.Repositories(id)
			if err != nil {
				return
			}
			response, err := node.CheckRepository(ctx, request)
			if err != nil || response.GetError() != "" {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			able = append(able, id)
		})
	}
	asking.Wait()
	slices.Sort(able)
	return able
}

// recheck schedules new attempts for a follower that has failed to read the repository. Only the leader polls Git, so the
// follower would otherwise never notice that its access has been repaired.
type recheck struct {
	due      time.Time
	attempts int
}

// recheckGit has a follower retry the branches that it failed to read, if the next retry is due.
func (l *controlLoop) recheckGit(ctx context.Context, id string, status *pb.GetNodeStatusResponse, r *recheck) {
	if status.GetRepositoryError() == "" || id == l.NodeID || l.Repositories == nil {
		*r = recheck{}
		return
	}
	// While the leader cannot read Git either, searchSuccessor already makes the other voters retry. Reset the backoff,
	// so that the follower is rechecked as soon as the leader recovers. The follower has probably recovered by then too.
	if len(l.access.current(l.Store.State().Settings())) > 0 {
		*r = recheck{}
		return
	}
	if time.Now().Before(r.due) || l.gitRetryAfter().Active() {
		return
	}
	r.due = time.Now().Add(clock.Backoff(2*firstGitBackoff, maxRecheckBackoff, r.attempts))
	r.attempts++
	l.workers.Go(func() { l.votersWithGit(ctx, []string{id}, &pb.CheckRepositoryRequest{}) })
}
