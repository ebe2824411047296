package leader

import (
	"context"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// stuckTick is the interval at which stepWatch increments the age of each running step of the control loop. Ages are
	// counted in ticks instead of elapsed time, so that a process that was suspended does not appear to be stuck.
	stuckTick = 5 * time.Second
	// stuckTicks is the age at which a step counts as stuck: 25 to 30 seconds. The slowest healthy step is looking up the
	// head of a branch, which times out after 20 seconds.
	stuckTicks = 6
)

// stepWatch tracks the running steps of the leader's control loop, such as deciding, to detect one that hangs. Git
// fetches, and the import and comparison of data files, are not tracked: they may take long, and have their own
// timeouts.
type stepWatch struct {
	mu      sync.Mutex
	running map[*watchedStep]bool
}

type watchedStep struct {
	name  string
	ticks int
}

// do runs a step, and tracks it under the given name until it returns.
func (w *stepWatch) do(name string, step func()) {
	watched := &watchedStep{name: name}
	w.mu.Lock()
	if w.running == nil {
		w.running = map[*watchedStep]bool{}
	}
	w.running[watched] = true
	w.mu.Unlock()

	step()

	w.mu.Lock()
	delete(w.running, watched)
	w.mu.Unlock()
}

// tick ages the steps, and returns the name of one that is stuck, or "".
func (w *stepWatch) tick() string {
	w.mu.Lock()
	for step := range w.running {
		step.ticks++
	}
	w.mu.Unlock()
	return w.stuck()
}

func (w *stepWatch) stuck() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for step := range w.running {
		if step.ticks >= stuckTicks {
			return step.name
		}
	}
	return ""
}

// Stuck reports whether a step of this node's control loop has been running for too long.
func (l *Leader) Stuck() bool { return l.steps.stuck() != "" }

// handOverWhenStuck keeps trying to hand the leadership over while a step of the control loop is stuck (I32). Exiting the
// process would be dangerous, because the cause of the hang may be in the replicated state. Each new leader would then
// hang and exit in turn, until no node was left to serve the layers.
func (l *controlLoop) handOverWhenStuck(ctx context.Context) {
	reported := false
	for clock.Sleep(ctx, stuckTick) {
		name := l.steps.tick()
		if name == "" {
			reported = false
			continue
		}
		if !reported {
			l.Logger.ErrorContext(ctx, "the leader's control loop is stuck", "step", name)
		}
		if l.Yield != nil {
			err := l.Yield(leaderchange.WithCause(ctx, leaderchange.Stuck), "its control loop is stuck in "+name, l.otherVoters())
			if err != nil && !reported && ctx.Err() == nil {
				l.Logger.WarnContext(ctx, msgNoHandover, "error", err)
			}
		}
		reported = true
	}
}
