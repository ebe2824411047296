package web

import (
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/review"
)

// environmentState is an environment in the state of one scrape.
type environmentState struct {
	*fsm.Environment
	state *fsm.State
}

// liveEnvironments visits the environments that are not retired.
func liveEnvironments(node Node) subjects[environmentState] {
	return func(visit func(environmentState, ...string)) {
		state := node.State()
		for e := range state.Environments() {
			if !e.Retired {
				visit(environmentState{e, state}, e.Name)
			}
		}
	}
}

// newDeploymentCounters reads the counters of the replicated state. Some names have no unit, because existing alert rules
// use them.
func newDeploymentCounters(node Node) prometheus.Collector {
	return newReplicatedCollector(node, liveEnvironments(node), []string{"environment"},
		counter("honua_gitops_reconciliations_total",
			"Reconciliation attempts, including successful polls that find no new commit.",
			func(e environmentState) uint64 { return e.Counters.Total }),
		counter("honua_gitops_reconciliations_success", "Reconciliation attempts that succeeded.",
			func(e environmentState) uint64 { return e.Counters.Success }),
		counter("honua_gitops_reconciliations_failure", "Reconciliation attempts that failed.",
			func(e environmentState) uint64 { return e.Counters.Failure }),
		family("honua_gitops_reconciliation_duration", "Duration of reconciliations, in seconds.",
			func(e environmentState, s series) {
				sendDurations(s, e.Counters.Succeeded, "success")
				sendDurations(s, e.Counters.Failed, "failure")
			}, "status"),
		counter("honua_gitops_approval_timeout", "Deployments whose approval timed out.",
			func(e environmentState) uint64 { return e.Counters.ApprovalTimeouts }),
		counter("honua_gitops_rollbacks_total", "Completed rollbacks, both automatic and manual.",
			func(e environmentState) uint64 { return e.Counters.Rollbacks }),
	)
}

// newDeploymentCollector reads the gauges of the replicated state.
func newDeploymentCollector(node Node, now func() time.Time) prometheus.Collector {
	return newCollector(liveEnvironments(node), []string{"environment"},
		gauge("honua_gitops_deployments_pending",
			"Deployments waiting for a deployment window, the end of a pause, or another deployment.",
			func(e environmentState) int { return len(e.waitingIn(fsm.Pending)) }),
		gauge("honua_gitops_deployments_awaiting_approval", "Deployments awaiting approval.",
			func(e environmentState) int { return len(e.waitingIn(fsm.AwaitingApproval)) }),
		gauge("honua_gitops_oldest_pending_approval_age_seconds",
			"Longest time that a deployment has been awaiting approval; 0 if none is.",
			func(e environmentState) float64 { return e.oldestApprovalAge(now()) }),
		family("honua_gitops_gate_test_deployments",
			"Deployments at the gate for which a test is waiting, has passed, has failed or is missing; absent if none waits.",
			gateTests, "test", "state"),
		gauge("honua_gitops_holds", "Versions that are set aside.",
			func(e environmentState) int { return len(slices.Collect(e.state.Holds(e.Name))) }),
		gauge("honua_gitops_paused", "1 while the environment is paused, or all of them are.",
			func(e environmentState) float64 { return truth(e.Pause != nil || e.state.Meta().Freeze != nil) }),
		gauge("honua_gitops_decision_lost", "1 while the environment is paused because the cluster has lost an activation.",
			func(e environmentState) float64 { return truth(e.DecisionLost()) }),
		gauge("honua_gitops_last_poll_timestamp_seconds",
			"Unix time of the last successful poll; 0 if there was none.",
			func(e environmentState) float64 { return float64(e.LastPoll) / 1000 }),
		family("honua_gitops_poll_failing",
			"1 while the latest poll or fetch has failed, with its error code; absent otherwise.",
			func(e environmentState, s series) {
				if e.PollErrorCode != "" {
					s.gauge(1, e.Branch, e.PollErrorCode)
				}
			}, "branch", "code"),
		gauge("honua_gitops_out_of_sync", "1 while the deployed version is not the head of the branch.",
			func(e environmentState) float64 { return truth(fsm.SyncOf(e.Environment) == fsm.OutOfSync) }),
		family("honua_gitops_environment_health", "1 for the environment's current health status, 0 for the others.",
			func(e environmentState, s series) {
				for h := fsm.HealthUnknown; h <= fsm.Unhealthy; h++ {
					s.gauge(truth(e.Health == h), h.String())
				}
			}, "health"),
		family("honua_gitops_row_findings",
			"Findings about the live rows of database layers, seen in two runs in a row.",
			rowFindings, "code"),
	)
}

// waitingIn returns the waiting deployments that are in a state.
func (e environmentState) waitingIn(state fsm.DeploymentState) (found []*fsm.Deployment) {
	for _, id := range e.Waiting {
		if d := e.state.Deployment(id); d != nil && d.State == state {
			found = append(found, d)
		}
	}
	return found
}

func (e environmentState) oldestApprovalAge(now time.Time) (seconds float64) {
	for _, d := range e.waitingIn(fsm.AwaitingApproval) {
		if d.AwaitingSince > 0 {
			seconds = max(seconds, secondsSince(d.AwaitingSince, now))
		}
	}
	return seconds
}

// gateTests counts the waiting deployments by the state of each test. One that a person lets pass is stuck no longer.
func gateTests(e environmentState, s series) {
	counts := map[[2]string]int{}
	for _, id := range e.Waiting {
		d := e.state.Deployment(id)
		for _, test := range review.Tests(e.state, d) {
			isAccepted := d.State == fsm.Pending && (test.State == review.TestFailed || test.State == review.TestMissing)
			if !isAccepted {
				counts[[2]string{test.Name, string(test.State)}]++
			}
		}
	}
	for labels, count := range counts {
		s.gauge(float64(count), labels[0], labels[1])
	}
}

func rowFindings(e environmentState, s series) {
	counts := map[string]int{
		fsm.FindingLayerEmpty: 0, fsm.FindingCheckFailed: 0, fsm.FindingStale: 0,
	}
	for rows := range e.state.WatchedLayers(e.Name) {
		for _, f := range rows.Findings {
			counts[f.Code]++
		}
	}
	for code, count := range counts {
		s.gauge(float64(count), code)
	}
}

// sendDurations converts a replicated histogram; Prometheus counts in seconds and cumulatively.
func sendDurations(s series, h fsm.Histogram, status string) {
	buckets := make(map[float64]uint64, len(fsm.DurationBounds))
	count := uint64(0)
	for i, n := range h.Buckets {
		count += n
		if i < len(fsm.DurationBounds) {
			buckets[float64(fsm.DurationBounds[i])/1000] = count
		}
	}
	s.histogram(count, float64(h.SumMs)/1000, buckets, status)
}
