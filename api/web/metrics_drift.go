package web

import "github.com/prometheus/client_golang/prometheus"

// newDriftCollector reports the number of differences between this node and what is deployed.
func newDriftCollector(node Node) prometheus.Collector {
	kinds := func(visit func(Drift, ...string)) {
		for _, d := range node.Drift() {
			visit(d, d.Environment, d.Kind)
		}
	}
	return newCollector(kinds, []string{"environment", "kind"},
		gauge("honua_gitops_drift_open",
			"Differences from the deployed version that this node could not correct at its last check.",
			func(d Drift) int { return d.Open }),
		counter("honua_gitops_drift_found_total",
			"Differences from the deployed version that this node detected; a persistent one is counted once.",
			func(d Drift) uint64 { return d.Found }),
		counter("honua_gitops_drift_corrected_total", "Differences from the deployed version that this node corrected.",
			func(d Drift) uint64 { return d.Corrected }),
	)
}
