package admin

import (
	"context"
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/nodecondition"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// nodesBehind returns the nodes that may still get requests and do not serve an activation yet, sorted. It asks those that
// have not reported the activation. One that does not respond counts until the leader marks it unavailable.
func (c *core) nodesBehind(ctx context.Context, state *fsm.State, e *fsm.Environment, activation uint64) (voters, replicas []string) {
	if c.Nodes == nil || e.Active == nil || activation == 0 {
		return nil, nil
	}
	target := &fsm.Active{Epoch: e.Active.Epoch, Index: activation}
	reached := func(s *pb.ServedContent) bool {
		return s.GetEnvironment() == e.Name && !nodecondition.Behind(s.GetEpoch(), s.GetActivationIndex(), target)
	}
	ctx, cancel := context.WithTimeout(ctx, inspectionTime)
	defer cancel()
	var (
		mu     sync.Mutex
		asking sync.WaitGroup
	)
	for n := range state.Nodes() {
		if !nodecondition.Recorded(n, e.Name, target).Condition().Lags() {
			continue
		}
		asking.Go(func() {
			status, _ := c.Nodes.NodeStatus(ctx, n.ID) // nil serves nothing, and is ready
			if status.GetNotReady() || slices.ContainsFunc(status.GetServes(), reached) {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			if n.Voter {
				voters = append(voters, n.ID)
			} else {
				replicas = append(replicas, n.ID)
			}
		})
	}
	asking.Wait()
	slices.Sort(voters)
	slices.Sort(replicas)
	return voters, replicas
}
