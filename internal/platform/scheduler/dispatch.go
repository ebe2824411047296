package scheduler

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// agingStep is the time after which a waiting job gains one priority. Aging never makes it a rollback.
const agingStep = 30 * time.Second

// dispatch starts the jobs that may start, and makes room for rollbacks. The caller holds the lock.
func (s *Scheduler) dispatch() {
	s.demoteOverdue()
	for s.startNext() {
	}
}

// demoteOverdue moves a small job that takes long to a free bulk slot, unless a rollback waits for that.
func (s *Scheduler) demoteOverdue() {
	if slices.ContainsFunc(s.waiting, func(job *Job) bool { return job.Class == Bulk && job.priority == Rollback }) {
		return
	}
	for _, job := range s.running {
		if job.Class == Small && job.overdue && s.countRunning(Bulk) < s.slots[Bulk] {
			job.Class = Bulk
		}
	}
}

// startNext starts the most urgent job that fits, and reports whether there was one.
func (s *Scheduler) startNext() bool {
	if len(s.waiting) == 0 {
		return false
	}
	s.sortWaiting()
	free := s.unreservedMemory()
	// Once a job lacks a slot or memory, nothing overtakes it in its class, or a large one might never start.
	var blocked [classes]bool
	for i, job := range s.waiting {
		if blocked[job.Class] || s.environmentIsBusy(job) {
			continue
		}
		running := s.countRunning(job.Class)
		lacksSlot := running >= s.slots[job.Class]
		lacksMemory := job.Memory > free && running > 0 // a class always runs one job, so that none starves
		if !lacksSlot && !lacksMemory {
			s.start(i)
			return true
		}
		blocked[job.Class] = true
		if job.priority == Rollback {
			s.preempt(job.Class)
		}
	}
	return false
}

func (s *Scheduler) sortWaiting() {
	now := time.Now()
	rank := func(job *Job) Priority {
		aged := job.priority + Priority(now.Sub(job.queuedAt)/agingStep)
		return max(job.priority, min(aged, Rollback-1))
	}
	slices.SortStableFunc(s.waiting, func(a, b *Job) int {
		return cmp.Or(
			cmp.Compare(rank(b), rank(a)),
			cmp.Compare(s.lastTurn[a.environment], s.lastTurn[b.environment]),
			a.queuedAt.Compare(b.queuedAt),
		)
	})
}

// unreservedMemory returns the free memory minus the estimates of the running jobs, which may not have peaked yet.
func (s *Scheduler) unreservedMemory() int64 {
	if s.freeMemory == nil || len(s.running) == 0 {
		return math.MaxInt64
	}
	free := s.freeMemory()
	for _, job := range s.running {
		free -= job.Memory
	}
	return free
}

// environmentIsBusy reports whether a bulk job has to wait for another one of its environment.
func (s *Scheduler) environmentIsBusy(job *Job) bool {
	if job.Class != Bulk || job.priority == Rollback {
		return false
	}
	return slices.ContainsFunc(s.running, func(other *Job) bool { return other.Class == Bulk && other.environment == job.environment })
}

func (s *Scheduler) countRunning(class Class) (count int) {
	for _, job := range s.running {
		if job.Class == class {
			count++
		}
	}
	return count
}

func (s *Scheduler) start(i int) {
	job := s.waiting[i]
	s.waiting = slices.Delete(s.waiting, i, i+1)
	s.running = append(s.running, job)
	s.turns++
	s.lastTurn[job.environment] = s.turns
	close(job.admitted)
}

// preempt stops the least urgent job of a class; of equals the newest, which loses least. It stops one at a time, because
// that may free enough.
func (s *Scheduler) preempt(class Class) {
	var victim *Job
	for _, job := range s.running {
		switch {
		case job.Class != class:
		case job.preempted:
			return
		case job.priority < Rollback && (victim == nil || job.priority <= victim.priority):
			victim = job
		}
	}
	if victim != nil {
		victim.preempted = true
		victim.cancel(errPreempted)
	}
}
