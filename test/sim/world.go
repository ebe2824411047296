package sim

import (
	"context"
	"fmt"
)

// epochMs is the time at which every run begins, in Unix milliseconds.
const epochMs = 1_790_000_000_000

// world is the whole simulated world of one run.
type world struct {
	ctx     context.Context //nolint:containedctx // one run's, for the product's code
	config  Config
	library *Library
	chances
	queue  queue
	trace  trace
	counts map[string]int
	// done are the harms of the run, if they are recorded.
	done []harm

	began, now int64
	steps      int
	// calm means that no more faults happen, and what was broken heals.
	calm bool
	// alwaysGated means that production waits for staging throughout the run, and that commits mostly change both alike.
	alwaysGated bool
	// misled means that the clocks of a majority were wrong for some time.
	misled bool
	// disturbed means that a disk has returned an error.
	disturbed bool
	calmIndex uint64
	// outage is the environment whose data are broken now, or "".
	outage string
	// task is the task that is running now; nil if there is none.
	task *task

	raft    raft
	nodes   []*node
	git     *git
	natures map[string]nature
	callers []*caller
	book    *book
	backups []*backup
	inbox   inbox
	serial  int
	// stagingBegan has the time at which each operation began staging.
	stagingBegan map[uint64]int64
}

// nature tells how the nodes react to a version that passes the leader's
// checks.
type nature struct {
	// rejects names the node that rejects the version at staging, fails the
	// node on which its verification fails.
	rejects, fails string
}

func newWorld(ctx context.Context, library *Library, config Config) *world {
	w := &world{
		stagingBegan: map[uint64]int64{},
		ctx:          ctx, config: config, library: library, chances: newChances(config.Seed),
		counts: map[string]int{}, began: epochMs, now: epochMs,
		git: newGit(), natures: map[string]nature{}, inbox: newInbox(),
	}
	w.trace.on = config.Traced
	w.book = newBook(w)
	w.populate()
	return w
}

// after schedules something, milliseconds from now.
func (w *world) after(ms int64, run func()) { w.queue.push(w.now+ms, w.child(), run) }

// count notes that something happened, for the coverage of a bulk of runs.
func (w *world) count(what string) { w.counts[what]++ }

// broken ends the run because a promise does not hold.
func (w *world) broken(promise, format string, args ...any) {
	panic(&Violation{Promise: promise, Message: fmt.Sprintf(format, args...)})
}

// step lets the next event happen and checks the promises.
func (w *world) step() bool {
	e, ok := w.queue.pop()
	if !ok {
		return false
	}
	w.now = max(w.now, e.at)
	w.steps++
	w.begin(e.key)
	e.run()
	w.book.check()
	return true
}

// id returns a name that is used only once in the run.
func (w *world) id(prefix string) string {
	w.serial++
	return fmt.Sprintf("%s-%d", prefix, w.serial)
}
