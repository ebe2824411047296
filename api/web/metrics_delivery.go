package web

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/honua-io/honua-gitops/fsm"
)

// newDeliveryCollector measures how long changes and their corrections take. These are two of the four DORA metrics; the
// other two follow from counters in the replicated state. There is no series for something that never happened.
func newDeliveryCollector(node Node) prometheus.Collector {
	return newCollector(liveEnvironments(node), []string{"environment"},
		family("honua_gitops_lead_time_seconds", "Time from commit to activation for the latest deployment.", leadTime),
		family("honua_gitops_restore_time_seconds", "How long the most recently rolled back deployment was active.", restoreTime),
	)
}

func leadTime(e environmentState, s series) {
	for a := range e.state.Activations(e.Name) { // the newest comes first
		if a.Kind != fsm.Deploy {
			continue
		}
		if d := e.state.Deployment(a.DeploymentID); d != nil && d.CommittedAt > 0 {
			s.gauge(max(0, float64(a.At-d.CommittedAt)/1000))
		}
		return
	}
}

func restoreTime(e environmentState, s series) {
	var later *fsm.Activation // the activation that followed a
	for a := range e.state.Activations(e.Name) {
		if later != nil && later.Kind == fsm.Rollback {
			s.gauge(max(0, float64(later.At-a.At)/1000))
			return
		}
		later = a
	}
}
