package sim

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/reconciler/leader"
)

// poller lets the product's watcher watch one branch on simulated time.
type poller struct {
	t         *tenure
	branch    string
	interval  time.Duration
	watcher   *leader.BranchWatcher
	pipelines *leader.Pipelines
	// ctx ends the background work when the poller stops.
	ctx    context.Context
	cancel context.CancelFunc
	// large says for each version that was read whether it still needs a download.
	large map[string]bool
	// busy is set while a task calls the pipelines.
	busy    bool
	stopped bool
	waiting bool
	kicked  bool
	// wakes numbers the waits, so that a timer of an earlier wait does nothing.
	wakes int
}

// follow keeps a poller for each branch that the settings name.
func (t *tenure) follow() {
	settings := t.n.state.Settings()
	if settings == t.settings || settings == nil {
		return
	}
	t.settings = settings
	t.decider.SettingsChanged()
	for _, branch := range t.branches {
		t.pollers[branch].stop()
	}
	clear(t.pollers)
	t.branches = leader.Branches(settings)
	for _, branch := range t.branches {
		p := &poller{
			t: t, branch: branch, watcher: leader.NewBranchWatcher(settings, branch, t.n.half.Data().Blobs()),
			interval: time.Duration(settings.PollInterval) * time.Millisecond,
		}
		p.ctx, p.cancel = context.WithCancel(t.n.w.ctx)
		p.pipelines = leader.NewPipelines(p.watcher, p)
		p.large = map[string]bool{}
		t.pollers[branch] = p
		t.plantPoll(branch)
		p.after(t.n.w.firstPollDelay(), p.begin)
	}
}

// firstPollDelay returns how long a new poller takes to reach the Git server, in milliseconds.
func (w *world) firstPollDelay() int64 {
	if w.harm(0.3, "slow first polls") {
		return w.between(100, 3000)
	}
	return 1
}

func (p *poller) after(ms int64, run func()) {
	p.t.after(ms, func() {
		if !p.stopped {
			run()
		}
	})
}

func (p *poller) stop() {
	p.stopped = true
	p.cancel()
	p.pipelines.Close()
}

// exclusively calls the pipelines in a task, once no other one does.
func (p *poller) exclusively(call func()) {
	if p.busy {
		p.after(5, func() { p.exclusively(call) })
		return
	}
	p.busy = true
	p.t.n.run(func() {
		call()
		p.busy = false
		if !p.stopped {
			p.stateChanged() // it ignored changes meanwhile
		}
	})
}

// begin starts a poll by asking for the head of the branch.
func (p *poller) begin() {
	p.waiting = false
	p.kicked = false
	p.wakes++
	p.exclusively(p.poll)
}

func (p *poller) poll() {
	poll := p.watcher.Begin(p.State())
	head, err := p.askHead()
	if err != nil {
		poll.Code = gitsync.Code(err)
		poll.Err = err.Error()
		p.finish(poll, nil)
		return
	}
	poll.Head = head
	sightings, _ := p.watcher.Sight(p.State(), head, nil) // only the lookup of tags can fail, and no branch here has any
	p.t.decider.Seen(sightings)
	p.t.kick(2)
	found := p.pipelines.Advance(p.ctx, &poll)
	p.finish(poll, found)
}

// read reads a commit from the repository, which may fail or return something
// wrong.
func (w *world) read(branch string, request gitsync.Request) (*gitsync.Result, error) {
	if w.planted(MisreadCommit) && w.chance(0.3) {
		return w.plantResult(request.Environment, request.Commit), nil
	}
	if w.harm(0.03, "unreadable commits") {
		return nil, pick(w, []error{gitsync.ErrMissingObject, gitsync.ErrDamaged, gitsync.ErrGarbage})
	}
	result, err := w.git.read(branch, request.Environment, request.Commit, request.Deployed)
	if err != nil {
		w.count("read errors")
	} else if w.planted(HideRewrite) && result.Relation == gitsync.Rewritten {
		result.Relation = gitsync.FastForward
	}
	return result, err
}

// finish hands the poll to the decider and schedules the next one.
func (p *poller) finish(poll leader.Poll, found []*leader.Candidate) {
	if p.stopped {
		return
	}
	w := p.t.n.w
	wait := gitsync.PollDelay(p.interval, p.watcher.Failures(poll), w.random.Float64()).Milliseconds()
	if w.fastBranch() {
		wait = min(wait, 700)
	}
	poll.NextPoll = p.t.n.clock() + wait
	p.t.decider.Pin(p.branch, p.pipelines.Pinned())
	p.t.decider.Polled(poll, found)
	p.t.kick(2)
	p.waiting = true
	mine := p.wakes
	p.after(wait, func() { p.resume(mine) })
	if p.kicked || p.watcher.Hinted(p.State()) {
		p.after(3, func() { p.resume(mine) })
	}
}

func (p *poller) resume(wait int) {
	if p.waiting && p.wakes == wait {
		p.begin()
	}
}

// kick asks for a poll now.
func (p *poller) kick() {
	p.kicked = true
	if mine := p.wakes; p.waiting {
		p.after(1, func() { p.resume(mine) })
	}
}

func (p *poller) stateChanged() {
	if mine := p.wakes; p.waiting && !p.busy && (p.watcher.Hinted(p.State()) || p.pipelines.Unpin(p.State())) {
		p.after(1, func() { p.resume(mine) })
	}
}

func digestOf(a *fsm.Active) string {
	if a == nil {
		return ""
	}
	return a.Digest
}
