package server

import (
	"sync"
	"time"
)

const (
	// catchUpTimeout is how long a starting node holds requests for layers, to learn which became private while it was off.
	catchUpTimeout = 2 * time.Second
	catchUpPoll    = 10 * time.Millisecond
)

// restrictionsFunc is ogc.Config.Restrictions.
type restrictionsFunc = func(environment, digest string) (entries []string, known bool)

// layerRestrictions returns what decides which layers are private.
func (srv *Server) layerRestrictions() restrictionsFunc {
	return afterCatchUp(func() bool { return srv.cluster.Status().CaughtUp }, srv.node.Restrictions)
}

// afterCatchUp returns a function that calls restrictions once the node has caught up with a leader, or catchUpTimeout from
// now if it cannot: a node without a leader still serves (I14).
func afterCatchUp(caughtUp func() bool, restrictions restrictionsFunc) restrictionsFunc {
	deadline := time.Now().Add(catchUpTimeout)
	wait := sync.OnceFunc(func() {
		poll := time.NewTicker(catchUpPoll)
		defer poll.Stop()
		for !caughtUp() && time.Now().Before(deadline) {
			<-poll.C
		}
	})
	return func(environment, digest string) ([]string, bool) {
		wait()
		return restrictions(environment, digest)
	}
}
