package web

import (
	"slices"

	dto "github.com/prometheus/client_model/go"
)

// gather returns all series except those of removed environments. Such series have two sources: this node's counters,
// and the last status report of a peer that is down. gather filters the registry's output, so the filter also covers
// the collectors of other packages.
func (m *Metrics) gather() ([]*dto.MetricFamily, error) {
	m.requests.forgetDeletedLayers()
	removed := map[string]bool{}
	for env := range m.node.State().Environments() {
		if env.Removed && env.Retired {
			removed[env.Name] = true
		}
	}
	families, err := m.registry.Gather()
	if len(removed) == 0 {
		return families, err
	}
	isRemoved := func(label *dto.LabelPair) bool { return label.GetName() == "environment" && removed[label.GetValue()] }
	for _, family := range families {
		family.Metric = slices.DeleteFunc(family.Metric, func(series *dto.Metric) bool {
			return slices.ContainsFunc(series.GetLabel(), isRemoved)
		})
	}
	return slices.DeleteFunc(families, func(family *dto.MetricFamily) bool { return len(family.GetMetric()) == 0 }), err
}
