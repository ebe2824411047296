package admin

import (
	"context"
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
)

// replicasBehind returns the read replicas that may still get requests and do not serve an activation yet, sorted. It asks
// those that have not reported the activation. One that does not respond counts until the leader marks it unavailable.
func (c *core) replicasBehind(ctx context.Context, state *fsm.State, e *fsm.Environment, activation uint64) []string {
	if c.Nodes == nil || e.Active == nil || activation == 0 {
		return nil
	}
	reached := func(epoch, index uint64) bool { return epoch >= e.Active.Epoch && index >= activation }
	ctx, cancel := context.WithTimeout(ctx, inspectionTime)
	defer cancel()
	var (
		mu     sync.Mutex
		asking sync.WaitGroup
		behind []string
	)
	for n := range state.Nodes() {
		reported, _ := n.Serving(e.Name)
		if n.Voter || !n.Available || reached(reported.Epoch, reported.Index) {
			continue
		}
		asking.Go(func() {
			status, _ := c.Nodes.NodeStatus(ctx, n.ID) // nil serves nothing, and is ready
			if status.GetNotReady() {
				return
			}
			for _, served := range status.GetServes() {
				if served.GetEnvironment() == e.Name && reached(served.GetEpoch(), served.GetActivationIndex()) {
					return
				}
			}
			mu.Lock()
			defer mu.Unlock()
			behind = append(behind, n.ID)
		})
	}
	asking.Wait()
	slices.Sort(behind)
	return behind
}
