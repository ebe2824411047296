package web

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// notificationCollector has the metrics of notifications. It reads the replicated state, so that every node exports the
// same values.
type notificationCollector struct {
	node       Node
	now        func() time.Time
	total, lag *prometheus.Desc
}

func newNotificationCollector(node Node, now func() time.Time) *notificationCollector {
	return &notificationCollector{
		node: node, now: now,
		total: prometheus.NewDesc("honua_notifications_total",
			"Notifications by target and result: delivered, refused, skipped, or dropped because the queue was full.",
			[]string{"target", "result"}, nil),
		lag: prometheus.NewDesc("honua_notification_lag_seconds", "Age of the oldest event not yet delivered to a target; 0 if there is none.",
			[]string{"target"}, nil),
	}
}

// Describe sends the descriptions.
func (c *notificationCollector) Describe(out chan<- *prometheus.Desc) {
	out <- c.total
	out <- c.lag
}

// Collect sends the values of one state.
func (c *notificationCollector) Collect(out chan<- prometheus.Metric) {
	state := c.node.State()
	for d := range state.Deliveries() {
		for result, count := range map[string]uint64{"delivered": d.Delivered, "refused": d.Refused, "skipped": d.Skipped, "dropped": d.Dropped} {
			out <- prometheus.MustNewConstMetric(c.total, prometheus.CounterValue, float64(count), d.Target, result)
		}
		lag := 0.0
		for e := range state.Undelivered(d.Target) {
			lag = max(0, c.now().Sub(moment(e.At)).Seconds())
			break
		}
		gauge(out, c.lag, lag, d.Target)
	}
}
