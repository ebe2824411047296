package leader

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// firstGitPause is the time between a failed poll and the attempt that confirms the fault. Further pauses double, up to
	// gitsync.MaxBackoff.
	firstGitPause = 5 * time.Second
	// lastGitTry bounds the attempt just before a handover. If packets are dropped, the earlier ones have used most of the
	// minute that I32 allows.
	lastGitTry = 3 * time.Second
	// maxRecheckPause limits how long status goes on naming a node whose access was repaired.
	maxRecheckPause = time.Minute
)

// notePoll records what a poll says about this node's access to Git. The search for a successor lasts from the first poll
// with a fault to the first without one. err is nil if the poll found the head.
func (p *poller) notePoll(ctx context.Context, poll Poll, err error) {
	var fault *gitFault
	if poll.Code != "" && !asksForPause(err) {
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

// searchSuccessor starts to look for a voter that can read the branch, less and less often.
func (p *poller) searchSuccessor(ctx context.Context) {
	if p.stopSearch != nil || p.Repositories == nil || p.Yield == nil {
		return
	}
	ctx, p.stopSearch = context.WithCancel(ctx)
	p.workers.Go(func() {
		for pause := firstGitPause; clock.Sleep(ctx, pause); {
			if p.yieldForGit(ctx, *p.fault.Load()) {
				pause = 2 * firstGitPause
			} else {
				pause = min(2*pause, gitsync.MaxBackoff)
			}
		}
	})
}

// yieldForGit hands over if this node still cannot read a branch, and another voter can (I32). It reports whether there is
// such a voter, which may not be able to take over just yet.
func (p *poller) yieldForGit(ctx context.Context, fault gitFault) (found bool) {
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
	if len(others) == 0 || recovered(checkTimeout) {
		return false
	}
	able := p.votersWithGit(ctx, others, &pb.CheckRepositoryRequest{Branch: fault.branch, Fetch: fault.fetch})
	// A server that was down for everybody may have come back between the two attempts.
	if len(able) == 0 || recovered(lastGitTry) || ctx.Err() != nil {
		return false
	}
	if err := p.Yield(ctx, "it cannot read the repository: "+fault.text, able); err != nil && ctx.Err() == nil {
		p.Logger.WarnContext(ctx, msgNoHandover, "to", able, "error", err)
	}
	return true
}

func (t *tenure) otherVoters() []string {
	return slices.DeleteFunc(slices.Clone(t.Group.Voters()), func(id string) bool { return id == t.NodeID })
}

// votersWithGit asks voters to try the repository once, and returns those that succeed, sorted.
func (t *tenure) votersWithGit(ctx context.Context, voters []string, request *pb.CheckRepositoryRequest) (able []string) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout+statusInterval)
	defer cancel()
	var (
		mu     sync.Mutex
		asking sync.WaitGroup
	)
	for _, id := range voters {
		asking.Go(func() {
			node, err := t.Repositories(id)
			if err != nil {
				return
			}
			answer, err := node.CheckRepository(ctx, request)
			if err != nil || answer.GetError() != "" { // a node before 0.9.0 cannot try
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

// recheck schedules the attempts of a node that has failed to read the repository. Only the leader polls, so without them
// the node would never learn that it was repaired.
type recheck struct {
	due   time.Time
	pause time.Duration
}

// recheckGit asks a node to repeat its failed attempts, if they are due.
func (t *tenure) recheckGit(ctx context.Context, id string, status *pb.GetNodeStatusResponse, r *recheck) {
	if status.GetRepositoryError() == "" || id == t.NodeID || t.Repositories == nil {
		*r = recheck{}
		return
	}
	// While the leader fails too, its search asks the others. Once it succeeds, they probably do as well.
	if len(t.access.current(t.Store.State().Settings())) > 0 {
		*r = recheck{}
		return
	}
	if time.Now().Before(r.due) {
		return
	}
	r.pause = min(max(2*r.pause, 2*firstGitPause), maxRecheckPause)
	r.due = time.Now().Add(r.pause)
	t.workers.Go(func() { t.votersWithGit(ctx, []string{id}, &pb.CheckRepositoryRequest{}) })
}
