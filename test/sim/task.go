package sim

import (
	"iter"
	"slices"
)

// task is code of the product that waits for the disk or for a data source. It
// runs on simulated time: while it waits, other things happen, and its own
// process may end.
type task struct {
	n     *node
	next  func() (int64, bool)
	stop  func()
	yield func(int64) bool
	// running means that the task runs now, or waits for a task that it began or
	// woke.
	running bool
	over    bool
}

// died is the panic that unwinds a task whose process has ended.
type died struct{}

// run begins a task of the node's current process.
func (n *node) run(work func()) {
	t := &task{n: n}
	t.next, t.stop = iter.Pull(func(yield func(int64) bool) {
		t.yield = yield
		defer func() {
			if cause := recover(); cause != nil && cause != (died{}) {
				panic(cause)
			}
		}()
		work()
	})
	n.tasks = append(n.tasks, t)
	t.resume()
}

// resume continues a task until it waits again.
func (t *task) resume() {
	w := t.n.w
	outer := w.task
	w.task = t
	t.running = true
	ms, waits := t.next()
	w.task = outer
	t.running = false
	if !waits {
		t.over = true
		t.n.tasks = slices.DeleteFunc(t.n.tasks, func(o *task) bool { return o == t })
	} else {
		w.after(ms, func() {
			if !t.over {
				t.resume()
			}
		})
	}
	outer.survive() // the process may have died in the inner task
}

// sleep lets time pass for the running task.
func (w *world) sleep(ms int64) {
	t := w.task
	if t == nil || ms <= 0 {
		return
	}
	if !t.yield(ms) {
		panic(died{})
	}
	t.survive()
}

// survive unwinds the task if its process has ended.
func (t *task) survive() {
	if t != nil && t.over {
		panic(died{})
	}
}

// endTasks ends the tasks of a process that ends. The running task, and those
// that wait for it, are only marked and unwind at their next call into the
// simulation: stopping them here would cut off the crash that the running task
// is carrying out.
func (n *node) endTasks() {
	tasks := n.tasks
	n.tasks = nil
	for _, t := range tasks {
		t.over = true
		if !t.running {
			t.stop()
		}
	}
}
