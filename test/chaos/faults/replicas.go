//go:build linux

package faults

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// ReplicaHosts is the number of hosts for read replicas. Each new replica takes the address of an earlier one, as pods do.
const ReplicaHosts = 2

// replicaWithin is how long a new replica may take to become ready. Other faults may prevent that.
const replicaWithin = 8 * time.Second

// churn adds a read replica with a new name and an empty disk, lets it serve, and then kills or stops it. The fault counts
// as done if the replica became ready.
func (d *Doer) churn(ctx context.Context, a *history.Applied) error {
	slot, ok := d.takeReplicaHost()
	if !ok {
		return ErrNobody
	}
	defer d.releaseReplicaHost(slot)
	n := d.Cluster.NewReplica(slot, d.AdjustReplica)
	a.Hit = []string{n.ID}
	stopPolling := d.PollReplica(ctx, n)
	defer stopPolling()
	defer n.Kill()

	n.Start()
	if a.Variant == "restart" { // it comes back with its disk, at any point of joining
		lasting(ctx, a)
		n.Kill()
		n.Start()
	}
	a.Done = harness.Await(ctx, replicaWithin, func() error { return n.Ready(ctx) }) == nil
	lasting(ctx, a)
	if !n.Running() {
		return fmt.Errorf("%s exited by itself", n.ID)
	}
	if a.Variant == "kill" {
		return nil
	}
	if err := n.End(syscall.SIGTERM); err != nil && !unready(err) {
		return fmt.Errorf("%s did not end in order: %w", n.ID, err)
	}
	return nil
}

func (d *Doer) takeReplicaHost() (slot int, ok bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	slot = slices.Index(d.replicaHosts[:], false)
	if slot < 0 {
		return 0, false
	}
	d.replicaHosts[slot] = true
	return slot, true
}

func (d *Doer) releaseReplicaHost(slot int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.replicaHosts[slot] = false
}
