package server

import (
	"context"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// clockWait limits the wait for the leader's time. That arrives within two seconds, unless the voters' clocks disagree.
	clockWait = 3 * time.Second
	// foundingTimeout limits the wait for the voters' clocks when a cluster is founded.
	foundingTimeout = 2 * time.Second
)

// openClock creates the one cluster clock of this node.
func (srv *Server) openClock(context.Context) error {
	srv.clock = clock.NewCluster(time.Now, func() int64 { return srv.cluster.Store().State().Now() })
	return nil
}

// setTime takes the majority's time while this node leads, in Unix milliseconds.
func (srv *Server) setTime(at int64) {
	srv.cluster.SetTime(at)
	srv.clock.Set(at)
}

// foundingTime returns the median of the voters' clocks. The leader's control loop starts only after the first entries,
// whose time would otherwise be that of one clock.
func (srv *Server) foundingTime(ctx context.Context) time.Time {
	ctx, cancel := context.WithTimeout(ctx, foundingTimeout)
	defer cancel()
	peers := &nodes{cluster: srv.cluster, self: srv.config.Cluster.NodeID, local: srv.node}
	var (
		mu       sync.Mutex
		calls    sync.WaitGroup
		readings []time.Time
	)
	for _, id := range srv.group.Voters() {
		calls.Go(func() {
			if status, err := peers.NodeStatus(ctx, id); err == nil {
				mu.Lock()
				defer mu.Unlock()
				readings = append(readings, time.UnixMilli(status.GetNowMs()))
			}
		})
	}
	calls.Wait()
	if len(readings) == 0 {
		return time.Now()
	}
	return clock.Median(readings, time.Unix(0, 0)) // in doubt the earlier one, because the replicated time can advance at once
}
