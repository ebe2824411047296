package web

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/honua-io/honua-gitops/fsm"
)

// deliveryState is a target's deliveries in the state of one scrape.
type deliveryState struct {
	*fsm.Delivery
	state *fsm.State
}

// newNotificationCollector reads the replicated state, so that every node exports the same values. The lag also waits until the
// node has caught up, because an old state has events that were delivered long ago.
func newNotificationCollector(node Node, now func() time.Time) prometheus.Collector {
	targets := func(visit func(deliveryState, ...string)) {
		state := node.State()
		for d := range state.Deliveries() {
			visit(deliveryState{d, state}, d.Target)
		}
	}
	return newReplicatedCollector(node, targets, []string{"target"},
		family("honua_notifications_total",
			"Notifications by target and result: delivered, refused, skipped, or dropped because the queue was full.",
			func(d deliveryState, s series) {
				s.counter(float64(d.Delivered), "delivered")
				s.counter(float64(d.Refused), "refused")
				s.counter(float64(d.Skipped), "skipped")
				s.counter(float64(d.Dropped), "dropped")
			}, "result"),
		gauge("honua_notification_lag_seconds",
			"Age of the oldest event not yet delivered to a target; 0 if there is none.",
			func(d deliveryState) float64 {
				for oldest := range d.state.Undelivered(d.Target) {
					return secondsSince(oldest.At, now())
				}
				return 0
			}),
	)
}
