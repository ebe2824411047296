package replicator

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// progressInterval is the time between two reports. Each task adds progressPerTask, because each costs an entry.
const (
	progressInterval = time.Second
	progressPerTask  = 20 * time.Millisecond
)

// progress has the tasks that are under way.
type progress struct {
	// advanced says that some transfer or import has got on since the last report. That counts for all tasks, because they
	// wait for each other's files and children.
	advanced atomic.Bool
	mu       sync.Mutex
	tasks    []*Task
}

// Task is work with data files for which an environment waits. A nil Task reports nothing.
type Task struct {
	of          *progress
	environment string
	operation   uint64
	begun       time.Time
	step        string
	done, total int64
}

// Track begins a task for an operation, or for the environment's reservation if operation is 0. The caller ends it.
func (r *Replicator) Track(environment string, operation uint64) *Task {
	if environment == "" {
		return nil
	}
	t := &Task{of: &r.progress, environment: environment, operation: operation, begun: time.Now()}
	t.of.mu.Lock()
	defer t.of.mu.Unlock()
	t.of.tasks = append(t.of.tasks, t)
	return t
}

// Advance notes how many bytes of a step are done.
func (t *Task) Advance(step string, done, total int64) {
	if t.show(step, done, total) {
		t.of.advanced.Store(true)
	}
}

// KeepAlive notes that the task is queued for a step or works on it, although no more bytes are done.
func (t *Task) KeepAlive(step string) {
	if t == nil {
		return
	}
	t.of.mu.Lock()
	defer t.of.mu.Unlock()
	if t.step != step {
		t.step = step
		t.done = 0
	}
	t.of.advanced.Store(true)
}

// show sets what the next report says, and reports whether that is news.
func (t *Task) show(step string, done, total int64) bool {
	if t == nil {
		return false
	}
	t.of.mu.Lock()
	defer t.of.mu.Unlock()
	news := step != t.step || done != t.done
	t.step = step
	t.done = done
	t.total = total
	return news
}

// End ends the reports of a task.
func (t *Task) End() {
	if t == nil {
		return
	}
	t.of.mu.Lock()
	defer t.of.mu.Unlock()
	t.of.tasks = slices.DeleteFunc(t.of.tasks, func(other *Task) bool { return other == t })
}

// reportProgress puts the progress into the log, where people see it at any node, and where it puts off the deadline of
// staging. A node that is stuck reports nothing.
func (r *Replicator) reportProgress(ctx context.Context) {
	var reports []*pb.RecordProgress
	for clock.Sleep(ctx, progressInterval+time.Duration(len(reports))*progressPerTask) {
		reports = r.dueReports()
		for _, m := range reports {
			if err := r.config.Cluster.Propose(ctx, &pb.Payload{Command: &pb.Payload_RecordProgress{RecordProgress: m}}); err != nil {
				r.config.Logger.DebugContext(ctx, "progress was not recorded", "environment", m.GetEnvironment(), "error", err)
			}
		}
	}
}

func (r *Replicator) dueReports() (reports []*pb.RecordProgress) {
	if !r.progress.advanced.Swap(false) || r.config.Cluster == nil {
		return nil
	}
	r.progress.mu.Lock()
	defer r.progress.mu.Unlock()
	for _, t := range r.progress.tasks {
		if t.step != "" && time.Since(t.begun) >= progressInterval/2 {
			reports = append(reports, &pb.RecordProgress{
				NodeId: r.config.NodeID, Incarnation: r.config.Incarnation, Environment: t.environment, Operation: t.operation,
				Step: t.step, Done: t.done, Total: t.total,
			})
		}
	}
	return reports
}
