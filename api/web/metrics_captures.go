package web

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
)

// tableState is a captured table in the state of one scrape.
type tableState struct {
	*fsm.CapturedTable
	state *fsm.State
	// waiting is the capture that waits to be published, or nil.
	waiting *fsm.Capture
}

func (t tableState) awaitsApproval() bool {
	return t.waiting != nil && t.waiting.State == fsm.CaptureAwaitingApproval
}

// newCaptureCollector reports the captured tables of the replicated state.
func newCaptureCollector(node Node, now func() time.Time) prometheus.Collector {
	tables := func(visit func(tableState, ...string)) {
		state := node.State()
		for e := range state.Environments() {
			for t := range state.CapturedTables(e.Name) {
				if !e.Retired && (t.Use != nil || t.Waiting != "") {
					visit(tableState{t, state, state.Capture(t.Waiting)}, t.Environment, t.Name)
				}
			}
		}
	}
	return newCollector(tables, []string{"environment", "table"},
		gauge("honua_gitops_capture_awaiting_approval", "1 while a capture of the table awaits approval.",
			func(t tableState) float64 { return truth(t.awaitsApproval()) }),
		gauge("honua_gitops_capture_approval_age_seconds",
			"How long the table's rows have been held back for approval; 0 if they are not.",
			func(t tableState) float64 {
				if !t.awaitsApproval() {
					return 0
				}
				return secondsSince(t.waiting.HeldSince, now())
			}),
		gauge("honua_gitops_capture_removed_features",
			"Features that the waiting capture lacks, and that are still served.",
			func(t tableState) float64 {
				if t.waiting == nil {
					return 0
				}
				return float64(t.waiting.Comparison.Removed)
			}),
		gauge("honua_gitops_capture_failed", "1 while the table cannot be read, or its newest capture has failed.",
			func(t tableState) float64 { return truth(t.Failure != "" || t.Failed != "") }),
		family("honua_gitops_capture_published_timestamp_seconds",
			"Unix time at which the published capture was published.",
			func(t tableState, s series) {
				if published := t.state.Capture(t.Published()); published != nil {
					s.gauge(float64(published.PublishedAt) / 1000)
				}
			}),
		family("honua_gitops_capture_behind_seconds",
			"How long the table has been behind its database, and why; absent if it is not.",
			func(t tableState, s series) {
				if lag := capture.LagOf(t.state, t.CapturedTable); lag.Reason != "" {
					s.gauge(secondsSince(lag.Since, now()), lag.Reason)
				}
			}, "reason"),
	)
}
