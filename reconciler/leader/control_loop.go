package leader

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	"github.com/honua-io/honua-gitops/reconciler/captures"
)

// Pauses of the loop.
const (
	// decisionInterval is the minimum time between two reconciliations, so that a burst of commands causes few of them. With
	// hundreds of environments a reconciliation takes longer, and the interval is then twice its duration, up to
	// decisionIntervalMax.
	decisionInterval    = 2 * time.Millisecond
	decisionIntervalMax = 20 * time.Millisecond
	// retryBackoff is the backoff after a failed proposal or request.
	retryBackoff = 200 * time.Millisecond
	// statusInterval is how often each member's status is polled.
	statusInterval = time.Second
)

// How much is done at once when a commit touches hundreds of environments. More would not be faster, and would delay
// urgent work such as heartbeats.
const (
	// maxConcurrentUploads is the number of bytes that are uploaded at the same time. A large version counts as one chunk, and
	// a small one as uploadLeast at least.
	maxConcurrentUploads = 4 * fsm.MaxChunk
	uploadLeast          = fsm.MaxChunk / 16
	// maxRequestsPerNode limits the concurrent requests to each node, so that an unresponsive node delays no other.
	maxRequestsPerNode = 32
)

// Lead runs the control loop for one term. It returns once ctx has ended, and all its goroutines have exited.
func (l *Leader) Lead(ctx context.Context, term uint64) error {
	t := &controlLoop{
		Config:        l.config,
		term:          term,
		begun:         l.config.Now(),
		decider:       NewDecider(),
		transferred:   &l.transferred,
		access:        &l.access,
		steps:         &l.steps,
		dialectChecks: &l.dialectChecks,
		graphs:        newGraphQueue(),
		jobs:          l.jobs,
		events:        make(chan func()),
		pollers:       map[string]*poller{},
		watched:       map[string]context.CancelFunc{},

		compressor: sync.OnceValue(versioncodec.NewCompressor),

		uploads:      semaphore.NewWeighted(maxConcurrentUploads),
		requestSlots: map[string]*semaphore.Weighted{},
	}
	t.decider.versions = t.Versions
	if t.CheckRows != nil {
		t.decider.rowChecks = map[string]rowCheck{}
	}
	defer t.workers.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if l.rows != nil {
		t.workers.Go(func() { l.rows.Lead(ctx, term) })
	}
	if l.captures != nil {
		t.captures = l.captures
		t.workers.Go(func() { l.captures.Lead(ctx, term) })
	}
	t.workers.Go(func() { t.handOverWhenStuck(ctx) })
	t.workers.Go(func() { t.recordGraphs(ctx) })
	t.workers.Go(func() { t.checkDialects(ctx) })
	t.run(ctx)
	return nil
}

// controlLoop is the state of the leader's control loop in one term. Only the goroutine of run uses its decider and maps;
// workers send it closures through events.
type controlLoop struct {
	Config
	term    uint64
	begun   time.Time
	decider *Decider
	events  chan func()
	workers sync.WaitGroup
	// agreedBegun is when the term began by the clocks of a majority, in Unix milliseconds, or 0 while they do not agree.
	agreedBegun atomic.Int64

	pollers  map[string]*poller
	watched  map[string]context.CancelFunc
	settings *fsm.Settings
	// compressor compresses versions. It is made when the first one is uploaded.
	compressor func() versioncodec.Compressor
	uploads    *semaphore.Weighted
	// requestSlots has a semaphore for each node, which limits the requests in flight.
	requestSlots map[string]*semaphore.Weighted
	// `transferred`, `access`, `steps` and `dialectChecks` point to fields of the Leader, so that their contents outlive this Raft term.
	transferred   *sync.Map
	access        *gitAccess
	steps         *stepWatch
	dialectChecks *dialectChecks
	graphs        *graphQueue
	jobs          *scheduler.Scheduler
	// captures may be nil.
	captures *captures.Controller
}

func (l *controlLoop) run(ctx context.Context) {
	for ctx.Err() == nil {
		changed := l.Store.Changed()
		begun := l.Now()
		var wake time.Duration
		l.steps.do("planning", func() { wake = l.reconcile(ctx) })
		if !clock.Sleep(ctx, min(max(decisionInterval, 2*l.Now().Sub(begun)), decisionIntervalMax)) {
			return
		}
		timer := time.NewTimer(wake)
		select {
		case <-ctx.Done():
		case <-changed:
		case event := <-l.events:
			l.steps.do("taking results", event)
			l.drain()
		case <-timer.C:
		}
		timer.Stop()
	}
}

// drain handles all events that are ready, so that one reconciliation is enough for them.
func (l *controlLoop) drain() {
	for {
		select {
		case event := <-l.events:
			l.steps.do("taking results", event)
		default:
			return
		}
	}
}

// reconcile decides, and starts the new actions. It returns the time after which the
// decisions may change without an event.
func (l *controlLoop) reconcile(ctx context.Context) time.Duration {
	state := l.Store.State()
	members := l.Group.Members()
	now := l.Now()
	l.pollStatuses(ctx, members)
	l.followBranches(ctx, state)
	actions := l.decider.Look(Observation{
		State: state, Format: fsm.FormatVersion, Now: now.UnixMilli(), Uptime: now.Sub(l.begun),
		Voters: l.Group.Voters(), Members: members, Silence: l.Group.Silence,
		OldReadings: !state.FormatEnabled(fsm.FormatVersion) && len(l.dialectChecks.unconfirmed(state)) > 0,
		Access:      l.Access, FileColumns: planning.ImportedColumns(l.Comparer.Indexes),
	})
	l.publishTime(ctx, actions, now.Sub(l.begun))
	if l.captures != nil {
		l.captures.SetUpcoming(actions.upcoming)
	}
	for _, action := range actions.Begin {
		l.start(ctx, action)
	}
	for _, branch := range actions.Reread {
		l.pollSoon(branch)
	}
	l.handOverIfUnable(ctx)
	return actions.Wake
}

// pollSoon has a branch polled now, if it is watched.
func (l *controlLoop) pollSoon(branch string) {
	if p := l.pollers[branch]; p != nil {
		p.kick()
	}
}

// start carries out an action in its own goroutine. The action returns a function that the loop runs, or nil if it
// failed.
func (l *controlLoop) start(ctx context.Context, action Action) {
	slots, weight := l.semaphoreFor(action)
	var by *reviewer
	if action.Review != nil {
		by = l.pollers[action.Review.Branch].reviewer
	}
	l.workers.Go(func() {
		if slots != nil {
			if slots.Acquire(ctx, weight) != nil {
				return
			}
			defer slots.Release(weight)
		}
		done := l.execute(ctx, action, by)
		l.post(ctx, func() {
			l.decider.Finish(action.Key, l.Now().Sub(l.begun), done != nil)
			if done != nil {
				done()
			}
		})
	})
}

// semaphoreFor returns the semaphore for actions of this kind, and the weight of this one. It returns nil if the action need
// not wait.
func (l *controlLoop) semaphoreFor(action Action) (*semaphore.Weighted, int64) {
	switch {
	case action.Review != nil && action.Review.kind == reviewManifest:
		return l.uploads, uploadLeast
	case action.Upload != nil:
		return l.uploads, int64(min(max(len(action.Upload.Encoded), uploadLeast), fsm.MaxChunk))
	case action.Question != nil:
		node := action.Question.Node
		if l.requestSlots[node] == nil {
			l.requestSlots[node] = semaphore.NewWeighted(maxRequestsPerNode)
		}
		return l.requestSlots[node], 1
	default:
		return nil, 0
	}
}

func (l *controlLoop) execute(ctx context.Context, action Action, by *reviewer) func() {
	switch {
	case action.Review != nil && action.Review.kind == reviewRows:
		return l.checkRows(ctx, *action.Review)
	case action.Review != nil:
		return l.review(ctx, by, *action.Review)
	case action.Question != nil:
		return l.requestNode(ctx, *action.Question)
	case action.Upload != nil:
		return l.upload(ctx, action.Upload)
	default:
		return l.propose(ctx, action.Key, action.Proposal)
	}
}

// post hands a closure to the loop, unless the term has ended.
func (l *controlLoop) post(ctx context.Context, event func()) {
	select {
	case <-ctx.Done():
	case l.events <- event:
	}
}
