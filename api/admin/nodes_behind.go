package admin

import (
	"context"
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// laggards are the members that may still serve an earlier activation. All lists are sorted.
type laggards struct {
	all []string
	// voters and replicas are those worth waiting for: they are available, and may be ready.
	voters, replicas []string
}

// nodesBehind returns the members that are not known to serve an activation. It calls the available ones that have not
// reported it.
func (c *core) nodesBehind(ctx context.Context, state *fsm.State, e *fsm.Environment, activation uint64) (behind laggards) {
	if c.Nodes == nil || e.Active == nil || activation == 0 {
		return behind
	}
	target := &fsm.Active{Epoch: e.Active.Epoch, Index: activation}
	reached := func(s *pb.ServedContent) bool {
		return s.GetEnvironment() == e.Name && !nodecondition.Behind(s.GetEpoch(), s.GetActivationIndex(), target)
	}
	ctx, cancel := context.WithTimeout(ctx, inspectionTime)
	defer cancel()
	var (
		mu    sync.Mutex
		calls sync.WaitGroup
	)
	for n := range state.Nodes() {
		if !nodecondition.Recorded(n, e.Name, target).Behind {
			continue
		}
		calls.Go(func() {
			var status *pb.GetNodeStatusResponse // nil serves nothing, and is ready
			if n.Available {
				status, _ = c.Nodes.NodeStatus(ctx, n.ID)
			}
			if slices.ContainsFunc(status.GetServes(), reached) {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			behind.all = append(behind.all, n.ID)
			switch {
			case !n.Available, status.GetNotReady():
			case n.Voter:
				behind.voters = append(behind.voters, n.ID)
			default:
				behind.replicas = append(behind.replicas, n.ID)
			}
		})
	}
	calls.Wait()
	slices.Sort(behind.all)
	slices.Sort(behind.voters)
	slices.Sort(behind.replicas)
	return behind
}
