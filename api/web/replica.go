package web

import (
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/health/readiness"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// Replica is what readiness needs to know about a read replica.
type Replica struct {
	// DefaultEnvironment is the environment at /ogc.
	DefaultEnvironment string
	// LayersChecked is false until its layers have been compared with those of the voters.
	LayersChecked bool
	// MissingLayers is the number of its layers that the voters serve and this replica cannot.
	MissingLayers int
}

// replicaNotReady lists the reasons why a read replica should get no requests although it serves (I23). Without a leader there
// are none, because the voters may be no better off. The reasons name no layer, which may be private.
func (v view) replicaNotReady(now time.Time) []notice {
	replica := v.contact.Replica
	if replica == nil || !v.connected() || v.contact.Removed {
		return nil
	}
	var reasons []notice
	for _, e := range v.environments {
		if e.name != replica.DefaultEnvironment || !e.serves() {
			continue
		}
		if !v.condition(e).Ready(true) && v.lag(e, now) >= readiness.MaxLag {
			reasons = append(reasons, e.notice(health.ReplicaBehind.With(e.served.Index, e.active.Index)))
		}
		switch {
		case !replica.LayersChecked:
			reasons = append(reasons, e.notice(health.ReplicaUnchecked.With()))
		case replica.MissingLayers > 0:
			reasons = append(reasons, e.notice(health.ReplicaLayers.With(replica.MissingLayers)))
		}
	}
	return reasons
}

// lag returns the age of the oldest activation that the node does not serve yet. The replicated clock is a lower bound for the
// time, because it is ahead of the cluster clock until it is corrected.
func (v view) lag(e environmentView, now time.Time) time.Duration {
	if now.Before(v.replicatedNow) {
		now = v.replicatedNow
	}
	return clock.Age(e.behindSince, now)
}

// behindSince returns the time of the first activation after the served one. It is the zero time, and so long ago, if that
// activation is no longer on record or the cluster was restored since.
func behindSince(state *fsm.State, served Served) time.Time {
	next := state.Activation(served.Environment, served.Index+1)
	if next == nil || next.Epoch != served.Epoch {
		return time.Time{}
	}
	return moment(next.At)
}
