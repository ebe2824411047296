package web

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
)

// captureCollector reports the captured tables of the replicated state.
type captureCollector struct {
	node Node
	now  func() time.Time

	awaiting, age, stillServed, failed, published, behind *prometheus.Desc
}

func newCaptureCollector(node Node, now func() time.Time) *captureCollector {
	d := func(name, help string) *prometheus.Desc {
		return prometheus.NewDesc("honua_gitops_capture_"+name, help, []string{"environment", "table"}, nil)
	}
	return &captureCollector{
		node: node, now: now,
		awaiting:    d("awaiting_approval", "1 while a capture of the table awaits approval."),
		age:         d("approval_age_seconds", "How long the table's rows have been held back for approval; 0 if they are not."),
		stillServed: d("removed_features", "Features that the waiting capture lacks, and that are still served."),
		failed:      d("failed", "1 while the table cannot be read, or its newest capture has failed."),
		published:   d("published_timestamp_seconds", "Unix time at which the published capture was published."),
		behind: prometheus.NewDesc("honua_gitops_capture_behind_seconds", "How long the table has been behind its database, and why; absent if it is not.",
			[]string{"environment", "table", "reason"}, nil),
	}
}

// Describe sends the descriptions.
func (c *captureCollector) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.awaiting, c.age, c.stillServed, c.failed, c.published, c.behind} {
		out <- d
	}
}

// Collect sends the values of one state.
func (c *captureCollector) Collect(out chan<- prometheus.Metric) {
	state := c.node.State()
	for e := range state.Environments() {
		for t := range state.CapturedTables(e.Name) {
			if !e.Retired && (t.Use != nil || t.Waiting != "") {
				c.table(out, state, t)
			}
		}
	}
}

func (c *captureCollector) table(out chan<- prometheus.Metric, state *fsm.State, t *fsm.CapturedTable) {
	var age, removed float64
	waiting := state.Capture(t.Waiting)
	awaits := waiting != nil && waiting.State == fsm.CaptureAwaitingApproval
	if awaits {
		age = max(0, c.now().Sub(moment(waiting.HeldSince)).Seconds())
	}
	if waiting != nil {
		removed = float64(waiting.Comparison.Removed)
	}
	gauge(out, c.awaiting, truth(awaits), t.Environment, t.Name)
	gauge(out, c.age, age, t.Environment, t.Name)
	gauge(out, c.stillServed, removed, t.Environment, t.Name)
	gauge(out, c.failed, truth(t.Failure != "" || t.Failed != ""), t.Environment, t.Name)
	if lag := capture.LagOf(state, t); lag.Reason != "" {
		gauge(out, c.behind, max(0, c.now().Sub(moment(lag.Since)).Seconds()), t.Environment, t.Name, lag.Reason)
	}
	if published := state.Capture(t.Published()); published != nil {
		gauge(out, c.published, float64(published.PublishedAt)/1000, t.Environment, t.Name)
	}
}
