package leader

import (
	"context"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// stuckTick is how often the ages of the steps under way go up. Counting ticks, and not time, excuses a process that was
	// suspended.
	stuckTick = 5 * time.Second
	// stuckTicks makes a step stuck after 25 to 30 seconds. The slowest one, the lookup of a head, times out after 20.
	stuckTicks = 6
)

// stepWatch knows the steps of the control loop that are under way. Fetches, imports and comparisons are not watched: they
// may take long, and have limits of their own.
type stepWatch struct {
	mu       sync.Mutex
	underWay map[*watchedStep]bool
}

type watchedStep struct {
	name  string
	ticks int
}

// do runs a step that should take a bounded time.
func (w *stepWatch) do(name string, step func()) {
	watched := &watchedStep{name: name}
	w.mu.Lock()
	if w.underWay == nil {
		w.underWay = map[*watchedStep]bool{}
	}
	w.underWay[watched] = true
	w.mu.Unlock()

	step()

	w.mu.Lock()
	delete(w.underWay, watched)
	w.mu.Unlock()
}

// tick ages the steps, and returns the name of one that is stuck, or "".
func (w *stepWatch) tick() string {
	w.mu.Lock()
	for step := range w.underWay {
		step.ticks++
	}
	w.mu.Unlock()
	return w.stuck()
}

func (w *stepWatch) stuck() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for step := range w.underWay {
		if step.ticks >= stuckTicks {
			return step.name
		}
	}
	return ""
}

// Stuck reports whether a step of this node's control loop does not return.
func (l *Leader) Stuck() bool { return l.steps.stuck() != "" }

// yieldWhenStuck hands over while a step of the control loop is stuck (I32). It never ends the process, because the cause
// may be in the state, and would then take the layers of one node after the other offline.
func (t *tenure) yieldWhenStuck(ctx context.Context) {
	reported := false
	for clock.Sleep(ctx, stuckTick) {
		name := t.steps.tick()
		if name == "" {
			reported = false
			continue
		}
		if !reported {
			t.Logger.ErrorContext(ctx, "the leader's control loop is stuck", "step", name)
		}
		if t.Yield != nil {
			err := t.Yield(ctx, "its control loop is stuck in "+name, t.otherVoters())
			if err != nil && !reported && ctx.Err() == nil {
				t.Logger.WarnContext(ctx, msgNoHandover, "error", err)
			}
		}
		reported = true
	}
}
