//go:build linux

package faults

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Environment returns the environment variables that a node needs to take part in faults. Its build needs the tag
// chaos.
func Environment(n *harness.Node) []string {
	return []string{"HONUA_FAILPOINT_FILE=" + failpointFile(n)}
}

func failpointFile(n *harness.Node) string { return filepath.Join(n.Dir, "failpoint") }

// windowWithin is how long a node may take to reach a window of its code. Only a leader reaches some of them.
const windowWithin = 6 * time.Second

// transferWindow returns the window for a transfer fault. Two of three seeds give the one in the middle of a file.
func transferWindow(seed uint64) string {
	if seed%3 == 0 {
		return string(failpoint.AfterTransfer)
	}
	return string(failpoint.DuringTransfer)
}

// endInWindow makes a node kill itself in the given window, and restarts it. With the variant "power", its disk also loses all
// writes that were not flushed.
func (d *Doer) endInWindow(ctx context.Context, a *history.Applied, window string) error {
	a.Leader = a.Leader || strings.HasSuffix(window, "-propose") // only a leader proposes
	i, err := d.choose(a)
	if err != nil {
		return err
	}
	defer d.release(i)
	n := d.Cluster.Nodes[i]
	if err := replace(failpointFile(n), window); err != nil {
		return err
	}
	if strings.HasSuffix(window, "-vote") {
		defer d.unseat(ctx, i, a)()
	}
	reached := harness.Await(ctx, windowWithin, func() error {
		if n.Running() {
			return errors.New("it is still running")
		}
		return nil
	}) == nil
	if !reached && os.Remove(failpointFile(n)) == nil {
		a.Done = false
		a.Note = "not reached"
		return nil
	}
	if !reached { // it took the file, so it is ending now
		n.Kill()
	}
	content, err := os.ReadFile(failpointFile(n) + ".reached")
	if lines := strings.Fields(string(content)); err != nil || lines[len(lines)-1] != window {
		a.Done = false
		a.Note = fmt.Sprintf("it ended in another way: %v", err)
	}
	if a.Variant == "power" {
		err := d.Disks[n.ID].CutPower()
		lasting(ctx, a)
		return errors.Join(err, d.powerOn(ctx, n))
	}
	lasting(ctx, a)
	n.Start()
	return nil
}

// unseat kills the leader, unless it is the node but, so that there is an election. back starts the killed node
// again.
func (d *Doer) unseat(ctx context.Context, but int, a *history.Applied) (back func()) {
	leader, _ := d.Leader()
	if leader < 0 || leader == but || !d.takeRunning(leader, a) {
		return func() {}
	}
	d.Cluster.Nodes[leader].Kill()
	return func() {
		lasting(ctx, a)
		d.Cluster.Nodes[leader].Start()
		d.release(leader)
	}
}

// misset makes a node's clock wrong for a while.
func (d *Doer) misset(ctx context.Context, a *history.Applied) error {
	target := a.Node
	if leader, _ := d.Leader(); a.Leader && leader >= 0 {
		target = leader
	}
	n := d.Cluster.Nodes[target]
	off, err := time.ParseDuration(a.Variant)
	if err != nil {
		return err
	}
	a.Hit = []string{n.ID}
	a.Done = true
	if err := d.Clocks.Of(n).Set(off); err != nil {
		return err
	}
	lasting(ctx, a)
	return d.Clocks.Of(n).Set(0)
}

func replace(path, content string) error {
	if err := os.WriteFile(path+".new", []byte(content), 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// Windows are the names of the windows, for a schedule.
func Windows() (names []string) {
	for _, w := range failpoint.Windows() {
		names = append(names, string(w))
	}
	return names
}
