//go:build linux

package faults

import (
	"context"
	"slices"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// childWithin is how long a commit may take to start a child process. Other faults may prevent that.
	childWithin = 6 * time.Second
	// A node retries a killed child twice. To stay within that promise, at most maxChildKills of a node's children with the
	// same command are killed within childKillWindow.
	maxChildKills   = 2
	childKillWindow = 15 * time.Second
)

// worker names the children of one node that have the same command.
type worker struct{ node, command string }

// killChild commits a data file, and kills a child process with the command that the variant names. The fault counts as done
// only if the signal reached a running child.
func (d *Doer) killChild(ctx context.Context, a *history.Applied) error {
	nodes := d.Cluster.Nodes
	// Every node imports, but the leader does so first, and would always be the one that is hit.
	if a.Variant == "import-worker" && !a.Leader {
		leader, _ := d.Leader()
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(n *harness.Node) bool { return leader >= 0 && n == d.Cluster.Nodes[leader] })
	}
	d.Repository.CommitData()
	ctx, cancel := context.WithTimeout(ctx, childWithin)
	defer cancel()
	for harness.Pause(ctx, harness.ScanInterval) {
		for _, n := range nodes {
			if d.killChildOf(n, a.Variant) {
				a.Hit = []string{n.ID}
				a.Done = true
				return nil
			}
		}
	}
	a.Note = "no such child ran"
	return nil
}

// killChildOf kills one child of a node that has this command, and reports whether there was one.
func (d *Doer) killChildOf(n *harness.Node, command string) bool {
	children := n.Children()
	d.mu.Lock()
	defer d.mu.Unlock()
	key := worker{n.ID, command}
	d.childKills[key] = slices.DeleteFunc(d.childKills[key], func(at time.Time) bool { return time.Since(at) > childKillWindow })
	if len(d.childKills[key]) >= maxChildKills {
		return false
	}
	for _, child := range children {
		if child.Command == command && child.Signal(syscall.SIGKILL) {
			d.childKills[key] = append(d.childKills[key], time.Now())
			return true
		}
	}
	return false
}

// throttle commits a data file, and slows down a node with its children, or only the children. The fault counts as done only
// if a process was stopped.
func (d *Doer) throttle(ctx context.Context, a *history.Applied) error {
	i, err := d.choose(a)
	if err != nil {
		return err
	}
	defer d.release(i)
	n := d.Cluster.Nodes[i]
	d.Repository.CommitData()
	ctx, cancel := context.WithTimeout(ctx, a.For)
	defer cancel()
	if a.Variant == "node" {
		a.Done = true
		return n.Throttle(ctx)
	}
	a.Done = n.ThrottleChildren(ctx)
	return nil
}
