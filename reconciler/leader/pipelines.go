package leader

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// Executor performs I/O and background work for Pipelines. The poller implements it with goroutines, and the simulator with
// simulated time.
type Executor interface {
	// State returns the newest state of this node.
	State() *fsm.State
	// ReadEach is Repository.ReadEach.
	ReadEach(ctx context.Context, requests []gitsync.Request, each func(i int, fetched *gitsync.Result, err error))
	// Download is a read that may take long. It is called from work that was given to Go.
	Download(ctx context.Context, request gitsync.Request) (*gitsync.Result, error)
	// Go calls work in the background. It calls the result on the goroutine that owns the Pipelines, when no other call to
	// them is in progress.
	Go(work func() (then func()))
	// Found passes a candidate to the decider, possibly before its poll has ended.
	Found(ctx context.Context, c *Candidate)
}

// Pipelines turns the heads of a branch into candidates, with one pipeline for each environment: read, download, compare.
// Only the read, which leaves out large files, happens during a poll. The other steps run in the background, so that no
// environment waits for the bulk work of another (I22). Like its watcher, it belongs to one goroutine.
type Pipelines struct {
	watcher   *BranchWatcher
	executor  Executor
	byName    map[string]*pipeline
	downloads []*download
	pins      []*pin

	// The poller sets these. Without compare, candidates are planned at once by the watcher.
	compare    compareFunc
	lookUpTags func(ctx context.Context, tags []string) (map[string]string, error)
	// evaluated is told of the result of each read, with the times at which that began and ended.
	evaluated func(ctx context.Context, found Finding, begun, ended time.Time)
	// afterRead is called once judged has all results of a read.
	afterRead func()
	// planned is told of the result of each comparison.
	planned func(ctx context.Context, c *Candidate)
}

// pipeline is the work for one environment.
type pipeline struct {
	name string
	// poll found the commit that it works on. That is the newest poll, unless the environment is pinned.
	poll Poll
	// cancellations counts how often work was discarded since a commit was last recorded.
	cancellations int
	// overtakenAt is when a new head last found it with small work unfinished.
	overtakenAt time.Time
	// failures counts the reads of the commit that failed in a row, and skip the polls until the next attempt.
	failures, skip int

	// downloads are those that its candidate waits for. downloaded is the commit for which that wait last ended.
	downloads  []*download
	downloaded string
	// running is the comparison that is in progress, and next the one that follows it. Both report to meter.
	running, next *comparison
	meter         meter
}

// NewPipelines returns the pipelines of a watcher's branch.
func NewPipelines(watcher *BranchWatcher, executor Executor) *Pipelines {
	return &Pipelines{
		watcher: watcher, executor: executor, byName: map[string]*pipeline{},
		evaluated: func(context.Context, Finding, time.Time, time.Time) {},
		afterRead: func() {},
	}
}

// Close gives up the data files of all candidates. The background work must have ended.
func (p *Pipelines) Close() {
	for _, d := range p.downloads {
		d.lease.Release()
	}
	p.watcher.Close()
}

// Advance moves the environments to the head of a successful poll, and returns their candidates. If all of them fail in the
// same way, it sets that error in the poll. Background work ends with ctx.
func (p *Pipelines) Advance(ctx context.Context, poll *Poll) []*Candidate {
	state := p.executor.State()
	p.updatePins(ctx, state, *poll)
	pinned := p.Pinned()
	var due []*pipeline
	var resting []*Candidate
	for _, env := range p.watcher.Watched(state) {
		line := p.pipeline(env.Name)
		if c := p.watcher.known[env.Name]; c != nil && poll.Generation != line.poll.Generation && c.holdLifted(state, env) {
			delete(p.watcher.known, env.Name)
		}
		if _, stays := pinned[env.Name]; !stays {
			p.moveTo(line, *poll)
		}
		if failed := p.watcher.known[env.Name]; line.skip > 0 && failed != nil {
			line.skip--
			resting = append(resting, failed)
		} else {
			due = append(due, line)
		}
	}
	candidates := p.read(ctx, due)
	if len(resting) == 0 && len(candidates) == len(due) {
		poll.Code, poll.Err = shared(candidates)
	}
	if poll.Code != "" { // the whole branch backs off instead
		for _, line := range due {
			line.skip = 0
		}
	}
	return append(candidates, resting...)
}

func (p *Pipelines) pipeline(environment string) *pipeline {
	if p.byName[environment] == nil {
		p.byName[environment] = &pipeline{name: environment}
	}
	return p.byName[environment]
}

func (p *Pipelines) moveTo(line *pipeline, poll Poll) {
	if poll.Tag != line.poll.Tag { // candidates carry their tag
		delete(p.watcher.known, line.name)
	}
	if poll.Head != line.poll.Head || poll.Generation != line.poll.Generation {
		line.failures = 0
		line.skip = 0
	}
	line.poll = poll
}

// step is the read that a pipeline needs next.
type step struct {
	*pipeline
	pending *PendingRead
	// earlier is its candidate before that read, or nil.
	earlier *Candidate
	// deferred are the files that the read left out.
	deferred []string
}

// read returns the candidates of some pipelines for their commits. One read of the repository covers all that have the same
// commit. The first deployments start while the other environments are still being read.
func (p *Pipelines) read(ctx context.Context, lines []*pipeline) (candidates []*Candidate) {
	found := func(c *Candidate) {
		if c != nil && ctx.Err() == nil {
			candidates = append(candidates, c)
			p.executor.Found(ctx, c)
		}
	}
	state := p.executor.State()
	byCommit := map[string][]step{}
	for _, line := range lines {
		s, finding := p.inspect(state, line)
		if s.pending == nil {
			found(p.accept(ctx, s, finding))
		} else if d := line.downloadWithResult(s.pending.Request); d != nil {
			d.leaseFilesTo(s.pending.Request.Store)
			found(p.evaluate(ctx, s, d.fetched, d.err, d.begun))
		} else {
			byCommit[line.poll.Head] = append(byCommit[line.poll.Head], s)
		}
	}
	for _, commit := range slices.Sorted(maps.Keys(byCommit)) {
		p.readTogether(ctx, byCommit[commit], found)
	}
	p.afterRead()
	p.dropUnwantedDownloads()
	return candidates
}

func (p *Pipelines) inspect(state *fsm.State, line *pipeline) (step, Finding) {
	s := step{pipeline: line, earlier: p.watcher.known[line.name]}
	if s.earlier != nil && s.earlier.fetching && !line.waitsForDownloads() {
		delete(p.watcher.known, line.name)
	}
	p.watcher.tag = line.poll.Tag
	var finding Finding
	finding, s.pending = p.watcher.Look(state, state.Environment(line.name), line.poll.Head)
	return s, finding
}

func (p *Pipelines) readTogether(ctx context.Context, steps []step, found func(*Candidate)) {
	requests := make([]gitsync.Request, len(steps))
	for i, s := range steps {
		requests[i] = s.pending.Request
		requests[i].Defer = true
	}
	var incomplete []step
	begun := time.Now()
	p.executor.ReadEach(ctx, requests, func(i int, fetched *gitsync.Result, err error) {
		s := steps[i]
		if err != nil || len(fetched.Deferred) == 0 {
			found(p.evaluate(ctx, s, fetched, err, begun))
			return
		}
		s.deferred = fetched.Deferred
		s.supersede(fetched)
		incomplete = append(incomplete, s)
	})
	p.startDownloads(ctx, incomplete)
	for _, s := range incomplete {
		found(p.awaitDownloads(s))
	}
}

// evaluate returns the candidate for the result of a read.
func (p *Pipelines) evaluate(ctx context.Context, s step, fetched *gitsync.Result, err error, begun time.Time) *Candidate {
	s.pending.baseline.deferred = p.compare != nil
	ended := time.Now()
	finding := p.watcher.Judge(s.pending, fetched, err)
	p.evaluated(ctx, finding, begun, ended)
	p.backOff(s.pipeline, finding.Candidate)
	return p.accept(ctx, s, finding)
}

// accept makes a finding the present one of its pipeline, and ends the work that it makes obsolete.
func (p *Pipelines) accept(ctx context.Context, s step, finding Finding) *Candidate {
	c := finding.Candidate
	if c != nil && c == s.earlier {
		return c
	}
	p.countReplaced(s, c)
	// Until Git has shown which files a commit needs, the work on its predecessor's files continues.
	unknown := c != nil && c.unreadable()
	if !unknown || !s.waitsForDownloads() {
		s.waitFor(nil)
	}
	if unknown {
		s.abandonComparisons()
	} else {
		s.supersede(finding.Fetched)
	}
	if c == nil && s.earlier != nil && s.earlier.inProgress() {
		delete(p.watcher.known, s.name) // it will never be complete
	}
	if c != nil && c.comparison != nil {
		p.enqueueComparison(ctx, s.pipeline, c)
	}
	return c
}

// countReplaced counts a cancellation if a complete candidate is replaced by another version before it is recorded. Its
// transfer or upload is lost then.
func (p *Pipelines) countReplaced(s step, successor *Candidate) {
	c := s.earlier
	state := p.executor.State()
	if c == nil || c.Commit == s.poll.Head || c.Code != "" || c.Absent || c.inProgress() {
		return
	}
	sameVersion := successor != nil && successor.Digest == c.Digest
	if !sameVersion && !c.settled(state, state.Environment(s.name)) {
		s.cancellations++
	}
}

// backOff lets an environment whose reads fail skip more and more polls, while the others continue at the usual interval.
func (p *Pipelines) backOff(line *pipeline, c *Candidate) {
	if !c.unreadable() {
		line.failures = 0
		return
	}
	interval := max(time.Duration(p.watcher.settings.PollInterval)*time.Millisecond, time.Second)
	line.skip = int(clock.Backoff(interval, gitsync.MaxBackoff, line.failures)/interval) - 1
	line.failures++
}

// shared returns the failure that all environments of a branch have in common, such as a pack that does not arrive. It
// counts as a failure of the poll, and is reported once.
func shared(candidates []*Candidate) (code, text string) {
	for _, c := range candidates {
		if !c.unreadable() || c.Code != candidates[0].Code {
			return "", ""
		}
		code = c.Code
		text = candidates[0].Err
	}
	return code, text
}
