package scheduler

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// lab runs named jobs that last until they are finished or cancelled.
type lab struct {
	t *testing.T
	*Scheduler
	mu       sync.Mutex
	running  []string
	attempts map[string]int
	jobs     map[string]*labJob
}

type labJob struct {
	Job
	finish chan struct{}
	cancel context.CancelFunc
	result chan error
}

func inLab(t *testing.T, config Config, test func(*lab)) {
	synctest.Test(t, func(t *testing.T) {
		test(&lab{t: t, Scheduler: New(config), attempts: map[string]int{}, jobs: map[string]*labJob{}})
	})
}

// submit starts a job whose name is "environment" or "environment/anything".
func (l *lab) submit(name string, priority Priority, class Class, memory int64) {
	environment, _, _ := strings.Cut(name, "/")
	ctx, cancel := context.WithCancel(WithRequester(l.t.Context(), Requester{Environment: environment, Priority: priority}))
	job := &labJob{Class: class, Memory: memory, finish: make(chan struct{}), cancel: cancel, result: make(chan error, 1)}
	l.jobs[name] = job
	go func() {
		job.result <- l.Run(ctx, &job.Job, func(ctx context.Context) error {
			defer l.track(name)()
			select {
			case <-job.finish:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	}()
	time.Sleep(time.Millisecond)
}

func (l *lab) track(name string) (done func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.running = append(l.running, name)
	l.attempts[name]++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.running = slices.DeleteFunc(l.running, func(other string) bool { return other == name })
	}
}

func (l *lab) finish(name string) {
	l.t.Helper()
	close(l.jobs[name].finish)
	if err := <-l.jobs[name].result; err != nil {
		l.t.Fatalf("%s: %v", name, err)
	}
}

func (l *lab) expectRunning(want ...string) {
	l.t.Helper()
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	if got := slices.Sorted(slices.Values(l.running)); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		l.t.Fatalf("running: %v, want %v", got, want)
	}
}

// expectOrder finishes the jobs one by one, and checks that each runs alone.
func (l *lab) expectOrder(names ...string) {
	l.t.Helper()
	for _, name := range names {
		l.expectRunning(name)
		l.finish(name)
	}
}

func TestI22BulkWorkOfOneEnvironmentDelaysNoOther(t *testing.T) {
	inLab(t, Config{BulkSlots: 2}, func(l *lab) {
		l.submit("dev/1", Plan, Bulk, 0)
		l.submit("dev/2", Staging, Bulk, 0)
		l.submit("prod/large", Plan, Bulk, 0)
		l.submit("test/small", Plan, Small, 0)
		l.submit("test/download", Plan, Download, 0)
		l.expectRunning("dev/1", "prod/large", "test/small", "test/download")
		l.finish("dev/1")
		l.expectRunning("dev/2", "prod/large", "test/small", "test/download")
	})
}

func TestJobsStartByPriority(t *testing.T) {
	inLab(t, Config{BulkSlots: 1}, func(l *lab) {
		l.submit("first", Rollback, Bulk, 0)
		for name, priority := range map[string]Priority{"background": Background, "plan": Plan, "staging": Staging, "active": Active, "rollback": Rollback} {
			l.submit(name, priority, Bulk, 0)
		}
		l.expectOrder("first", "rollback", "active", "staging", "plan", "background")
	})
}

func TestEnvironmentsTakeTurns(t *testing.T) {
	inLab(t, Config{}, func(l *lab) {
		for _, name := range []string{"a/1", "a/2", "a/3", "b/1", "b/2", "c/1"} {
			l.submit(name, Plan, Small, 0)
		}
		l.expectOrder("a/1", "b/1", "c/1", "a/2", "b/2", "a/3")
	})
}

func TestWaitingJobsAgeButNeverOvertakeARollback(t *testing.T) {
	inLab(t, Config{BulkSlots: 1}, func(l *lab) {
		l.submit("first", Rollback, Bulk, 0)
		l.submit("old", Background, Bulk, 0)
		time.Sleep(time.Hour)
		l.submit("staging", Staging, Bulk, 0)
		l.submit("rollback", Rollback, Bulk, 0)
		l.expectOrder("first", "rollback", "old", "staging")
	})
}

func TestRollbackPreemptsTheLeastUrgentJobWhichRunsAgain(t *testing.T) {
	inLab(t, Config{BulkSlots: 2}, func(l *lab) {
		l.submit("dev", Plan, Bulk, 0)
		l.submit("test", Staging, Bulk, 0)
		l.submit("other", Plan, Small, 0)
		l.submit("prod", Rollback, Bulk, 0)
		l.expectRunning("test", "prod", "other")
		l.finish("prod")
		l.expectRunning("test", "dev", "other")
		l.finish("dev")
		if l.attempts["dev"] != 2 || l.attempts["test"] != 1 || l.attempts["other"] != 1 {
			l.t.Errorf("attempts: %v", l.attempts)
		}
	})
}

func TestRollbackDoesNotWaitForItsOwnEnvironment(t *testing.T) {
	inLab(t, Config{BulkSlots: 2}, func(l *lab) {
		l.submit("prod/plan", Plan, Bulk, 0)
		l.submit("prod/rollback", Rollback, Bulk, 0)
		l.expectRunning("prod/plan", "prod/rollback")
	})
}

func TestJobsAreAdmittedByFreeMemory(t *testing.T) {
	inLab(t, Config{BulkSlots: 4, FreeMemory: func() int64 { return 1000 }}, func(l *lab) {
		l.submit("a", Plan, Bulk, 600)
		l.submit("b", Plan, Bulk, 400)
		l.submit("huge", Plan, Bulk, 5000)
		l.submit("c", Plan, Bulk, 1)
		l.submit("small", Plan, Small, 50)
		l.expectRunning("a", "b", "small")
		l.finish("small")
		l.finish("a")
		l.expectOrder("b", "huge", "c") // c would have fitted beside b
	})
}

func TestRollbackPreemptsUntilItsMemoryIsFree(t *testing.T) {
	inLab(t, Config{BulkSlots: 4, FreeMemory: func() int64 { return 1000 }}, func(l *lab) {
		for _, name := range []string{"a", "b", "c"} {
			l.submit(name, Plan, Bulk, 300)
		}
		l.submit("prod", Rollback, Bulk, 600)
		l.expectRunning("a", "prod")
	})
}

func TestPromotedJobPreemptsLikeARollback(t *testing.T) {
	inLab(t, Config{BulkSlots: 1}, func(l *lab) {
		l.submit("dev", Staging, Bulk, 0)
		l.submit("test", Plan, Bulk, 0)
		l.Promote(&l.jobs["test"].Job, Rollback)
		l.expectOrder("test", "dev")
	})
}

func TestCancelledJobsFreeTheirPlaces(t *testing.T) {
	inLab(t, Config{BulkSlots: 1}, func(l *lab) {
		for _, name := range []string{"running", "waiting", "last"} {
			l.submit(name, Plan, Bulk, 0)
		}
		for _, name := range []string{"waiting", "running"} {
			l.jobs[name].cancel()
			if err := <-l.jobs[name].result; !errors.Is(err, context.Canceled) {
				l.t.Errorf("%s: %v", name, err)
			}
		}
		l.expectRunning("last")
		if l.attempts["waiting"] != 0 {
			l.t.Error("a job ran after it was cancelled")
		}
	})
}

func TestBeingQueuedIsReportedAsProgress(t *testing.T) {
	inLab(t, Config{}, func(l *lab) {
		l.submit("dev", Plan, Bulk, 0)
		var steps []string
		ctx := WithRequester(l.t.Context(), Requester{Environment: "dev", OnProgress: func(p Progress) { steps = append(steps, p.Step) }})
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		err := l.Run(ctx, &Job{Class: Bulk}, func(context.Context) error { return nil })
		if !errors.Is(err, context.DeadlineExceeded) || len(steps) < 10 || steps[0] != StepQueued {
			l.t.Errorf("%v after %v", err, steps)
		}
	})
}

func TestSmallJobThatTakesLongFreesItsSlot(t *testing.T) {
	inLab(t, Config{BulkSlots: 1}, func(l *lab) {
		for _, name := range []string{"archive", "second archive", "prod"} {
			l.submit(name, Plan, Small, 0)
		}
		l.expectRunning("archive")
		time.Sleep(time.Minute)
		l.expectRunning("archive", "second archive") // no bulk slot is left for the second
		l.submit("rollback", Rollback, Bulk, 0)
		l.expectRunning("rollback", "second archive")
		l.finish("rollback")
		l.expectRunning("prod", "second archive") // it takes the next free bulk slot
	})
}
