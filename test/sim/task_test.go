package sim

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// When a process ends in a task that another of its tasks has woken, it ends completely, and both
// tasks unwind. Once the inner task was stopped half-way through the crash (node2 of seed 1503417).
// Flags of the old process remained set, and the new process never received the log again.
func TestDeathInATaskThatAnotherOneWoke(t *testing.T) {
	seed.LogCommand(t)
	w := newWorld(t.Context(), newLibrary(t), Config{Seed: 1})
	n := w.nodes[0]
	for !n.up && w.step() {
	}
	n.pulling = true
	var wentOn []string
	n.run(func() {
		n.run(func() {
			n.die("of a test")
			wentOn = append(wentOn, "inner")
		})
		wentOn = append(wentOn, "outer")
	})
	if len(wentOn) > 0 {
		t.Errorf("after the death these went on: %v", wentOn)
	}
	if n.up || n.pulling || n.half != nil || len(n.tasks) > 0 || w.task != nil {
		t.Errorf("up %t, pulling %t, half %v, %d tasks, task %v", n.up, n.pulling, n.half, len(n.tasks), w.task)
	}
}
