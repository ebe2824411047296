package web

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/honua-io/honua-gitops/fsm"
)

// servingState has the versions that the nodes serve, at one scrape.
type servingState struct {
	state *fsm.State
	self  string
	// own comes from the registry, which has a new version before the state does.
	own []Served
}

// newServingCollector reports the activations that each node serves and should serve.
func newServingCollector(node Node) prometheus.Collector {
	read := func() servingState { return servingState{node.State(), node.Contact().NodeID, node.Serving()} }
	return newCollector(single(read), nil,
		family("honua_gitops_served_activation_index", "Activation index that a node is known to serve.",
			func(v servingState, s series) {
				for id, served := range v.versions {
					s.gauge(float64(served.Index), served.Environment, id)
				}
			}, "environment", "node"),
		family("honua_gitops_served_digest_info",
			"Always 1; the labels identify the version that a node is known to serve.",
			func(v servingState, s series) {
				for id, served := range v.versions {
					s.gauge(1, served.Environment, id, served.Digest)
				}
			}, "environment", "node", "digest"),
		family("honua_gitops_active_activation_index",
			"Activation index that every node should serve; 0 before the first activation.",
			activeIndexes, "environment"),
		family("honua_gitops_node_available", "1 while the node takes part in deployments.",
			func(v servingState, s series) {
				for n := range v.state.Nodes() {
					s.gauge(truth(n.Available), n.ID)
				}
			}, "node"),
		family("honua_gitops_drift", "1 while something that this node serves is broken, such as a missing data file.",
			func(v servingState, s series) {
				for _, own := range v.own {
					if own.Digest != "" {
						s.gauge(truth(own.Drift != "" || own.Problem != ""), own.Environment, v.self)
					}
				}
			}, "environment", "node"),
	)
}

// versions yields each version that a node is known to serve, with the node's id.
func (v servingState) versions(yield func(string, fsm.Served) bool) {
	for n := range v.state.Nodes() {
		for _, served := range n.Serves {
			if n.ID != v.self && served.Digest != "" && !yield(n.ID, served) {
				return
			}
		}
	}
	for _, own := range v.own {
		served := fsm.Served{Environment: own.Environment, Index: own.Index, Digest: own.Digest}
		if own.Digest != "" && !yield(v.self, served) {
			return
		}
	}
}

func activeIndexes(v servingState, s series) {
	for e := range v.state.Environments() {
		switch {
		case e.Retired:
		case e.Active == nil:
			s.gauge(0, e.Name)
		default:
			s.gauge(float64(e.Active.Index), e.Name)
		}
	}
}
