package leader

import (
	"context"
	"io"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// follow keeps one poller for each branch that the settings name.
func (t *tenure) follow(ctx context.Context, state *fsm.State) {
	settings := state.Settings()
	if settings == t.settings || settings == nil {
		return
	}
	t.settings = settings
	t.planner.SettingsChanged()
	for branch, p := range t.pollers {
		p.stop()
		delete(t.pollers, branch)
	}
	for _, branch := range Branches(settings) {
		pollCtx, cancel := context.WithCancel(ctx)
		p := &poller{tenure: t, watcher: NewBranchWatcher(settings, branch), stop: cancel, kicked: make(chan struct{}, 1), comparisons: map[string]*comparison{}}
		p.watcher.withoutAuth = t.WithoutAuth
		p.watcher.Compare = func(before, after *catalog.Model, open func(sha256 string) io.WriterTo) []catalog.LayerData {
			return t.Comparer.Models(pollCtx, before, after, t.fetching(pollCtx, open))
		}
		if t.Data != nil {
			p.watcher.Blobs = t.Data.Blobs()
		}
		p.reviewer = &reviewer{template: p.watcher.fork(), reads: make(chan func(Repository)), stopped: pollCtx.Done()}
		t.pollers[branch] = p
		t.workers.Go(func() { p.run(pollCtx) })
	}
}

// poller watches one branch. Everything but kick and the reviewer belongs to its goroutine.
type poller struct {
	*tenure
	watcher  *BranchWatcher
	reviewer *reviewer
	stop     context.CancelFunc
	kicked   chan struct{}
	head     string
	// comparisons has the newest one of each environment.
	comparisons map[string]*comparison
	// begun and answered are the times at which the head was asked for last, and at which the answer came.
	begun, answered time.Time
}

// kick requests a poll now, because something has to be read again.
func (p *poller) kick() {
	select {
	case p.kicked <- struct{}{}:
	default:
	}
}

func (p *poller) run(ctx context.Context) {
	defer p.watcher.Close()
	interval := time.Duration(p.watcher.settings.PollInterval) * time.Millisecond
	p.Logger.InfoContext(ctx, sprintf(msgStarted, p.watcher.branch, int(interval.Seconds())))
	var repository Repository
	defer func() {
		if repository != nil {
			repository.Close()
		}
	}()
	backoff := gitsync.Backoff{Interval: interval}
	var behind backlog
	for requested := false; ctx.Err() == nil; {
		poll := p.watcher.Begin(p.Store.State())
		var candidates []*Candidate
		var err error
		if repository == nil {
			repository, err = p.Open(p.watcher.settings, p.watcher.branch)
		}
		if err != nil {
			repository = nil // it is tried again: a full disk or an unreachable place may recover
			poll.Code, poll.Err = gitsync.Code(err), errorText(err)
			p.Logger.WarnContext(ctx, msgPollFailed, "branch", poll.Branch, "code", poll.Code, "error", err)
		} else {
			if r, ok := repository.(preparer); ok && requested {
				r.Prepare()
			}
			candidates = p.poll(ctx, repository, &poll)
		}
		if ctx.Err() != nil {
			return
		}
		behind.polled(p.Store.State(), poll, candidates)
		next := p.Now().Add(backoff.Next(p.watcher.Failures(poll, candidates), p.Random()))
		poll.NextPoll = next.UnixMilli()
		p.post(ctx, func() {
			if ctx.Err() == nil { // else the settings changed since
				p.planner.Polled(poll, candidates)
			}
		})
		requested = p.catchUp(ctx, repository, &behind) || p.await(ctx, repository, next)
	}
}

// preparer is a Repository that reads sooner if it is told before a poll that a new commit is expected.
type preparer interface{ Prepare() }

// await returns when the next poll is due or requested, and says whether it was requested. Meanwhile it reads for reviews.
func (p *poller) await(ctx context.Context, repository Repository, next time.Time) (requested bool) {
	timer := time.NewTimer(next.Sub(p.Now()))
	defer timer.Stop()
	for {
		changed := p.Store.Changed()
		if p.watcher.Hinted(p.Store.State()) {
			select { // a stream of requests must not starve the reviews
			case read := <-p.reviewer.reads:
				read(repository)
			default:
			}
			return true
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

// poll asks for the head, and reads it if it is new.
func (p *poller) poll(ctx context.Context, repository Repository, poll *Poll) []*Candidate {
	p.Logger.DebugContext(ctx, sprintf(msgPolling, poll.Branch))
	p.begun = time.Now()
	head, tag, err := resolve(ctx, repository)
	p.answered = time.Now()
	if err == nil {
		p.watcher.foundTag(tag)
		err = p.sight(ctx, repository, head)
	}
	if err != nil {
		poll.Code, poll.Err = gitsync.Code(err), errorText(err)
		p.Logger.WarnContext(ctx, msgPollFailed, "branch", poll.Branch, "code", poll.Code, "error", err)
		return nil
	}
	poll.Head, poll.Tag = head, tag
	p.announceHead(ctx, head)
	candidates, watching := p.read(ctx, repository, head)
	if len(candidates) == watching {
		poll.Code, poll.Err = shared(candidates)
	}
	return candidates
}

// sight tells the planner of a head before its files are read, which can take long.
func (p *poller) sight(ctx context.Context, repository Repository, head string) error {
	sightings, err := p.watcher.Sight(p.Store.State(), head, func(tags []string) (map[string]string, error) {
		return lookUpTags(ctx, repository, tags)
	})
	if err != nil {
		return err
	}
	p.post(ctx, func() {
		if ctx.Err() == nil { // else the settings changed since
			p.planner.Seen(sightings)
		}
	})
	return nil
}

// read finds out what the head means for each environment. One read covers all environments that need it. The first
// deployments begin while the other environments are still being read.
func (p *poller) read(ctx context.Context, repository Repository, head string) (candidates []*Candidate, watching int) {
	early := handover{poller: p}
	defer early.end()
	found := func(f Finding) {
		if f.Candidate != nil && ctx.Err() == nil {
			p.announceFinding(ctx, f)
			candidates = append(candidates, f.Candidate)
			early.add(ctx, f.Candidate)
		}
	}
	state := p.Store.State()
	var open []*PendingRead
	var requests []gitsync.Request
	for _, env := range p.watcher.Watched(state) {
		watching++
		f, u := p.watcher.Look(state, env, head)
		if u == nil {
			found(f)
			continue
		}
		open, requests = append(open, u), append(requests, u.Request)
	}
	if len(open) > 0 {
		begun := time.Now()
		repository.ReadEach(ctx, requests, func(i int, reading *gitsync.Reading, err error) {
			ended := time.Now()
			f := p.judge(ctx, open[i], reading, err)
			p.traceReading(ctx, requests[i], begun, ended, f)
			found(f)
		})
	}
	return candidates, watching
}

// handover gives candidates to the planner while their poll goes on. It does not wait for the planner.
type handover struct {
	*poller
	found []*Candidate
	// taken is closed when the planner has the newest candidates that were given to it. It is nil before the first ones.
	taken chan struct{}
}

func (h *handover) add(ctx context.Context, c *Candidate) {
	h.found = append(h.found, c)
	if h.taken != nil {
		select {
		case <-h.taken:
		default:
			return
		}
	}
	part, taken := h.found, make(chan struct{})
	h.found, h.taken = nil, taken
	h.workers.Go(func() {
		defer close(taken)
		h.post(ctx, func() {
			if ctx.Err() == nil { // else the settings changed since
				h.planner.Found(part)
			}
		})
	})
}

// end waits until the planner has the candidates that were given to it, because the result of the whole poll must come
// after them.
func (h *handover) end() {
	if h.taken != nil {
		<-h.taken
	}
}

// shared returns the failure that all environments of a branch have in common, such as a pack that does not arrive. It
// counts as a failure of the poll, and is reported once.
func shared(candidates []*Candidate) (code, text string) {
	for _, c := range candidates {
		if c.Code == "" || c.Code == codeFormat || c.Code != candidates[0].Code {
			return "", ""
		}
		code, text = c.Code, candidates[0].Err
	}
	return code, text
}

func (p *poller) announceFinding(ctx context.Context, found Finding) {
	c := found.Candidate
	switch {
	case found.Reading != nil:
		p.announceReading(ctx, c, found.Reading)
	case found.Err != nil && c.Code == "":
		p.Logger.ErrorContext(ctx, msgChecksFailed, "environment", c.Environment, "commit", c.Commit, "error", found.Err)
	case found.Err != nil:
		p.Logger.WarnContext(ctx, msgReadFailed, "environment", c.Environment, "commit", c.Commit, "error", found.Err)
	}
}
