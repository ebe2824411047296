package harness

import (
	"context"
	"syscall"
	"time"
)

// A throttled process runs for throttledRun, and then stands still, as under a CPU quota. The pause of a node is shorter
// than Raft's lease, so that it stays a member that responds, slowly.
const (
	throttledRun   = 10 * time.Millisecond
	nodePause      = 90 * time.Millisecond
	childOnlyPause = 1500 * time.Millisecond
)

// Throttle lets the node and its children run for a tenth of the time, until the context ends.
func (n *Node) Throttle(ctx context.Context) error {
	for Pause(ctx, throttledRun) {
		if err := n.Signal(syscall.SIGSTOP); err != nil {
			return err
		}
		Stall(ctx, n.Children(), nodePause)
		if err := n.Signal(syscall.SIGCONT); err != nil {
			return err
		}
	}
	return nil
}

// ThrottleChildren nearly stops the node's children until the context ends, and reports whether there were any.
func (n *Node) ThrottleChildren(ctx context.Context) (hit bool) {
	for Pause(ctx, throttledRun) {
		if children := n.Children(); len(children) > 0 {
			Stall(ctx, children, childOnlyPause)
			hit = true
		}
	}
	return hit
}

// Stall stops child processes for a while.
func Stall(ctx context.Context, children []Child, pause time.Duration) {
	for _, child := range children {
		child.Signal(syscall.SIGSTOP)
	}
	Pause(ctx, pause)
	for _, child := range children {
		child.Signal(syscall.SIGCONT)
	}
}
