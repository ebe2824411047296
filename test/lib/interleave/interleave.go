// Package interleave runs concurrent operations one step at a time, in an order that a seed decides.
package interleave

import (
	"iter"
	"math/rand/v2"
	"slices"
)

// Scheduler runs tasks as coroutines, so they need no locks among themselves. A task must not call Yield while it holds a
// lock that another task takes.
type Scheduler struct {
	random *rand.Rand
	tasks  []task
	// yield suspends the running task. It is nil between steps.
	yield func(struct{}) bool
}

// task resumes a coroutine, and reports whether it has more to do.
type task struct {
	resume func() (struct{}, bool)
	// pace is the chance, from 0 to 1, that the task runs when it is picked. Races often need one task to stall.
	pace float64
}

// New returns a scheduler without tasks.
func New(random *rand.Rand) *Scheduler { return &Scheduler{random: random} }

// Go adds a task. It begins at a later Step.
func (s *Scheduler) Go(run func()) {
	resume, _ := iter.Pull(func(yield func(struct{}) bool) {
		s.yield = yield
		run()
	})
	paces := []float64{1, 1, 0.1}
	s.tasks = append(s.tasks, task{resume: resume, pace: paces[s.random.IntN(len(paces))]})
}

// Yield lets other tasks run. Outside a task it does nothing.
func (s *Scheduler) Yield() {
	if yield := s.yield; yield != nil {
		yield(struct{}{})
		s.yield = yield
	}
}

// Len returns the number of unfinished tasks.
func (s *Scheduler) Len() int { return len(s.tasks) }

// Step runs a random task until it yields or returns. It reports whether there was one.
func (s *Scheduler) Step() bool {
	if len(s.tasks) == 0 {
		return false
	}
	i := s.random.IntN(len(s.tasks))
	for s.random.Float64() >= s.tasks[i].pace {
		i = s.random.IntN(len(s.tasks))
	}
	_, more := s.tasks[i].resume()
	s.yield = nil
	if !more {
		s.tasks = slices.Delete(s.tasks, i, i+1)
	}
	return true
}

// Finish runs all tasks to their end. It returns false if they take more than limit steps.
func (s *Scheduler) Finish(limit int) bool {
	for range limit {
		if !s.Step() {
			return true
		}
	}
	return false
}
