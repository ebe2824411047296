// Package scheduler decides when a node runs its heavy work: downloads, imports, comparisons and column indexes.
//
// Work for one environment must not wait for bulk work of another (I22). So each [Class] of jobs has its own slots, an
// environment runs one bulk job at a time, and a rollback preempts whatever is in its way. Waiting jobs start by
// priority, gain priority as they age, and otherwise take turns by environment.
//
// # Rules
//
//   - priority: rollback, the active version, staging, plans, everything else. A waiting job gains one level every 30
//     s, and environments take turns.
//   - slots: two to four for bulk jobs, by the number of cores, and at most one of them per environment; one for small
//     jobs, such as files up to 4 MiB; eight for downloads.
//   - memory: a job starts only if its estimate fits into the cgroup's free memory, or if no other job of its kind
//     runs.
//   - preemption: a rollback that lacks a slot or memory stops the least urgent job, which starts again later.
//   - retries: a child that is killed is retried twice. After that, the node abstains from staging, and backs off for
//     up to a minute. A child that exceeds its own limit fails the commit.
package scheduler

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/cpubudget"
)

// Class selects the slots in which a job runs.
type Class int

const (
	// Bulk jobs keep a core busy for seconds or minutes.
	Bulk Class = iota
	// Small jobs take a fraction of a second, and have one slot of their own.
	Small
	// Download jobs mostly wait for the network. Their size is not known in advance.
	Download
	classes
)

const (
	downloadSlots = 8
	// smallTime is how long a small job may keep its slot. A small archive can unpack to a thousand times its size.
	smallTime = 2 * time.Second
	// ReportInterval is how often a job that is queued or advances reports its progress.
	ReportInterval = 500 * time.Millisecond
)

// Config holds the settings of a Scheduler. All of them are optional.
type Config struct {
	// BulkSlots limits the bulk jobs that run at once. Default: the number of cores, but 2 to 4.
	BulkSlots int
	// FreeMemory returns how many bytes are free now. If it is nil, memory is unlimited.
	FreeMemory func() int64
}

// Job is one piece of work. From the call of Run until its return, it belongs to the scheduler.
type Job struct {
	Class Class
	// Memory is an estimate of the job's peak memory, in bytes.
	Memory int64

	// These are guarded by Scheduler.mu.
	environment string
	priority    Priority
	queuedAt    time.Time
	admitted    chan struct{}
	// cancel stops the current attempt, and preempted says that it was called.
	cancel    context.CancelCauseFunc
	preempted bool
	// overdue means that it has run too long for the small slot.
	overdue bool
}

// Scheduler runs jobs. Its methods may be called concurrently.
type Scheduler struct {
	slots      [classes]int
	freeMemory func() int64

	mu      sync.Mutex
	waiting []*Job
	running []*Job
	// lastTurn has, by environment, the value of turns when it last started a job.
	lastTurn map[string]uint64
	turns    uint64
}

// New returns a scheduler. It has no goroutine of its own.
func New(config Config) *Scheduler {
	if config.BulkSlots <= 0 {
		config.BulkSlots = min(max(cpubudget.Get().CPUs, 2), 4)
	}
	return &Scheduler{
		slots:      [classes]int{Bulk: config.BulkSlots, Small: 1, Download: downloadSlots},
		freeMemory: config.FreeMemory, lastTurn: map[string]uint64{},
	}
}

var errPreempted = errors.New("preempted by a rollback")

// Run waits until the job may start, and calls work. If a rollback preempts the job, the context of work is cancelled, and
// work is called again later. Work must not call Run.
func (s *Scheduler) Run(ctx context.Context, job *Job, work func(context.Context) error) error {
	for {
		preempted, err := s.attempt(ctx, job, work)
		if err == nil || !preempted {
			return err
		}
	}
}

func (s *Scheduler) attempt(ctx context.Context, job *Job, work func(context.Context) error) (preempted bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	requester := RequesterOf(ctx)
	admitted := s.enqueue(job, requester, cancel)
	defer s.remove(job)
	err = s.await(ctx, admitted, requester)
	if err == nil {
		defer time.AfterFunc(smallTime, func() { s.markOverdue(job) }).Stop()
		err = work(ctx)
	}
	return errors.Is(context.Cause(ctx), errPreempted), err
}

func (s *Scheduler) enqueue(job *Job, requester Requester, cancel context.CancelCauseFunc) (admitted <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if job.queuedAt.IsZero() { // a job that runs again keeps its age
		job.queuedAt = time.Now()
	}
	job.environment = requester.Environment
	job.priority = max(job.priority, requester.Priority)
	job.admitted = make(chan struct{})
	job.cancel = cancel
	job.preempted = false
	s.waiting = append(s.waiting, job)
	s.dispatch()
	return job.admitted
}

func (s *Scheduler) await(ctx context.Context, admitted <-chan struct{}, requester Requester) error {
	ticker := time.NewTicker(ReportInterval)
	defer ticker.Stop()
	for {
		select {
		case <-admitted:
			return context.Cause(ctx)
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-ticker.C:
			requester.Report(Progress{Step: StepQueued})
		}
	}
}

func (s *Scheduler) remove(job *Job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	same := func(other *Job) bool { return other == job }
	s.waiting = slices.DeleteFunc(s.waiting, same)
	s.running = slices.DeleteFunc(s.running, same)
	s.dispatch()
}

// markOverdue notes that a job has run for smallTime.
func (s *Scheduler) markOverdue(job *Job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	job.overdue = true
	s.dispatch()
}

// Promote raises the priority of a job, because more urgent work waits for its result. It may be called before Run.
func (s *Scheduler) Promote(job *Job, priority Priority) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if priority > job.priority {
		job.priority = priority
		s.dispatch()
	}
}
