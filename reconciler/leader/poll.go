package leader

import (
	"context"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/gitsync/retryafter"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// followBranches keeps one poller for each branch that the settings name.
func (l *controlLoop) followBranches(ctx context.Context, state *fsm.State) {
	settings := state.Settings()
	if settings == l.settings || settings == nil {
		return
	}
	l.settings = settings
	l.decider.SettingsChanged()
	for branch, p := range l.pollers {
		p.stop()
		delete(l.pollers, branch)
	}
	for _, branch := range Branches(settings) {
		pollCtx, cancel := context.WithCancel(retryafter.NewContext(ctx, l.access.retryAfter(settings)))
		p := l.newPoller(pollCtx, settings, branch)
		p.stop = cancel
		l.pollers[branch] = p
		l.workers.Go(func() { p.run(pollCtx) })
	}
}

// poller watches one branch, and is the Executor of its pipelines. Everything but kick, the reviewer and Download belongs to
// its goroutine.
type poller struct {
	*controlLoop
	watcher   *BranchWatcher
	pipelines *Pipelines
	reviewer  *reviewer
	// repository is nil until it could be opened.
	repository Repository
	stop       context.CancelFunc
	stopped    <-chan struct{}
	kicked     chan struct{}
	// background runs downloads, comparisons and reads for reviews. results receives the callbacks of the first two.
	background sync.WaitGroup
	results    chan func()
	// early takes the candidates while a poll is in progress.
	early *candidateQueue
	head  string
	// newGraphs are the commit graphs that the current read has found so far.
	newGraphs []*pb.CommitGraphValue
	// begun is when the last request for the head was sent, and responded when its response arrived.
	begun, responded time.Time
	// auditSeen is the sequence number of the newest audit record at the last poll.
	auditSeen uint64
	// logAt is when a poll is next logged at the default level.
	logAt time.Time
	// fault is the most recent fault that a poll found. stopSearch cancels the search for a voter that can take over as
	// leader, and is nil if no search is running.
	fault      atomic.Pointer[gitFault]
	stopSearch context.CancelFunc
}

func (l *controlLoop) newPoller(ctx context.Context, settings *fsm.Settings, branch string) *poller {
	watcher := NewBranchWatcher(settings, branch, l.Data.Blobs())
	watcher.Access = l.Access
	p := &poller{controlLoop: l, watcher: watcher, stopped: ctx.Done(), kicked: make(chan struct{}, 1), results: make(chan func())}
	p.auditSeen = l.Store.State().Meta().AuditSequence
	p.watcher.versions = l.Versions
	p.watcher.dialectChecks = l.dialectChecks
	p.watcher.graphSteps = map[string]graphStep{}
	p.watcher.withoutAuth = l.WithoutAuth
	p.watcher.Compare = func(before, after *model.Model, open func(sha256 string) io.WriterTo) []plans.LayerData {
		return l.compare(ctx, before, after, open, func(string) {})
	}
	p.reviewer = &reviewer{template: p.watcher.fork(), reads: make(chan func(context.Context, Repository)), stopped: ctx.Done()}
	p.pipelines = NewPipelines(p.watcher, p)
	p.pipelines.compare = l.compare
	p.pipelines.lookUpTags = p.lookUpTags
	p.pipelines.evaluated = p.evaluated
	p.pipelines.planned = p.logPlan
	p.pipelines.afterRead = p.queueGraphs
	return p
}

// kick requests a poll now, because something has to be read again.
func (p *poller) kick() {
	select {
	case p.kicked <- struct{}{}:
	default:
	}
}

func (p *poller) run(ctx context.Context) {
	defer p.close()
	interval := time.Duration(p.watcher.settings.PollInterval) * time.Millisecond
	p.Logger.InfoContext(ctx, sprintf(msgStarted, p.watcher.branch, int(interval.Seconds())))
	for requested := false; ctx.Err() == nil; {
		state := p.Store.State()
		poll := p.watcher.Begin(state)
		p.tryDespiteRetryAfter(ctx, state)
		candidates, err := p.poll(ctx, &poll, requested)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			poll.Code = gitsync.Code(err)
			poll.Err = errorText(err)
			p.Logger.WarnContext(ctx, msgPollFailed, "branch", poll.Branch, "code", poll.Code, "error", err)
		}
		p.recordPollResult(ctx, poll, err)
		pause := gitsync.PollDelay(interval, p.watcher.Failures(poll), p.Random())
		next := p.Now().Add(pause)
		poll.NextPoll = p.ClusterTime().Add(pause).UnixMilli()
		pinned := p.pipelines.Pinned()
		p.notify(ctx, func() {
			p.decider.Pin(poll.Branch, pinned)
			p.decider.Polled(poll, candidates)
		})
		requested = p.await(ctx, next)
	}
}

func (p *poller) close() {
	p.background.Wait()
	p.pipelines.Close()
	if p.repository != nil {
		p.repository.Close()
	}
}

// notify calls a function on the decider's goroutine, unless the settings have changed by then.
func (p *poller) notify(ctx context.Context, event func()) {
	p.post(ctx, func() {
		if ctx.Err() == nil {
			event()
		}
	})
}

// await returns when the next poll is due or requested, and says whether it was requested. Meanwhile it takes the results of
// background work, and starts the reads of reviews.
func (p *poller) await(ctx context.Context, next time.Time) (requested bool) {
	timer := time.NewTimer(next.Sub(p.Now()))
	defer timer.Stop()
	for {
		changed := p.Store.Changed()
		if state := p.Store.State(); p.watcher.Hinted(state) || p.pipelines.Unpin(state) {
			p.serveWaiting(ctx)
			return true
		}
		select {
		case <-ctx.Done():
			return false
		case <-timer.C:
			p.serveWaiting(ctx)
			return false
		case <-p.kicked:
			return true
		case then := <-p.results:
			then()
		case read := <-p.reviewer.reads:
			p.startRead(ctx, read)
		case <-changed:
		}
	}
}

// serveWaiting takes the results and reads that are ready, which a stream of polls must not starve.
func (p *poller) serveWaiting(ctx context.Context) {
	for {
		select {
		case then := <-p.results:
			then()
		case read := <-p.reviewer.reads:
			p.startRead(ctx, read)
		default:
			return
		}
	}
}

// poll reads the head, and moves the environments to it. expected means that a new commit is likely.
func (p *poller) poll(ctx context.Context, poll *Poll, expected bool) ([]*Candidate, error) {
	var head, tag string
	var err error
	p.steps.do("the lookup of the branch", func() { head, tag, err = p.lookUpHead(ctx, expected) })
	if err != nil {
		return nil, err
	}
	p.watcher.tag = tag
	busy := p.pipelines.overtakenBy(head, p.Now(), p.ClusterTime())
	if err := p.reportHead(ctx, head); err != nil {
		return nil, err
	}
	poll.Head = head
	poll.Tag = tag
	p.logHead(ctx, head)
	p.finishSmallWork(ctx, *poll, busy)
	p.early = &candidateQueue{poller: p}
	defer p.closeCandidateQueue()
	return p.pipelines.Advance(ctx, poll), nil
}

func (p *poller) lookUpHead(ctx context.Context, expected bool) (head, tag string, err error) {
	if p.repository == nil { // it is tried at each poll: a full disk or an unreachable place may recover
		opened, err := p.Open(p.watcher.settings, p.watcher.branch)
		if err != nil {
			return "", "", err
		}
		p.repository = opened
	}
	if expected {
		p.repository.Prepare()
	}
	p.logPoll(ctx)
	p.begun = time.Now()
	head, tag, err = p.repository.Resolve(ctx)
	p.responded = time.Now()
	return head, tag, err
}

// reportHead tells the decider of a head before its files are read, which can take long.
func (p *poller) reportHead(ctx context.Context, head string) error {
	sightings, err := p.watcher.Sight(p.Store.State(), head, func(tags []string) (map[string]string, error) { return p.lookUpTags(ctx, tags) })
	if err != nil {
		return err
	}
	p.notify(ctx, func() {
		p.decider.Seen(sightings)
		p.decider.fetching[p.watcher.branch] = head
	})
	return nil
}

func (p *poller) lookUpTags(ctx context.Context, tags []string) (map[string]string, error) {
	return p.repository.TaggedCommits(ctx, tags)
}
