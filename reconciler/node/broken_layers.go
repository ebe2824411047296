package node

import (
	"context"
	"sync"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// layerProbes has the layers that failed the last probe of each environment.
type layerProbes struct {
	mu     sync.Mutex
	byName map[string]layerProbe
}

type layerProbe struct {
	epoch, index uint64
	broken       []string
	// remote means that some layers are probed in the background.
	remote bool
}

func (p *layerProbes) record(of Entry, results []registry.ProbeResult) {
	probe := layerProbe{epoch: of.Epoch, index: of.ActivationIndex}
	for _, r := range results {
		probe.remote = probe.remote || r.Remote
		if fails(r) || r.Stalled || (r.Remote && r.Unknown) { // a read replica must not be ready without its database
			probe.broken = append(probe.broken, r.Layer)
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byName == nil {
		p.byName = map[string]layerProbe{}
	}
	p.byName[of.Environment] = probe
}

// broken returns false if an activation has not been probed.
func (p *layerProbes) broken(environment string, epoch, index uint64) ([]string, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	probe, ok := p.byName[environment]
	if !ok || probe.epoch != epoch || probe.index != index {
		return nil, false
	}
	return probe.broken, true
}

// needsRefresh reports whether the health of an activation's layers may change before the next search for drift.
func (p *layerProbes) needsRefresh(s Serving) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	probe := p.byName[s.Environment]
	return probe.epoch == s.Epoch && probe.index == s.ActivationIndex && (probe.remote || len(probe.broken) > 0)
}

// probeLayers probes what an environment serves, and records which layers are broken.
func (n *Node) probeLayers(ctx context.Context, environment string, scope registry.ProbeScope) ([]registry.ProbeResult, bool) {
	s, _, _ := n.served(environment) // first, so that old results never pass for those of a newer activation
	results, ok := n.config.Registry.ProbeLayers(ctx, environment, scope)
	if ok {
		n.probes.record(s.Entry, results)
	}
	return results, ok
}

// BrokenLayers returns the layers of an environment that failed their last probe. It probes an activation that has not been
// probed yet, and returns false if the environment is not served.
func (n *Node) BrokenLayers(ctx context.Context, environment string) ([]string, bool) {
	s, ok, _ := n.served(environment)
	if !ok {
		return nil, false
	}
	if broken, probed := n.probes.broken(environment, s.Epoch, s.ActivationIndex); probed {
		return broken, true
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	n.probeLayers(ctx, environment, registry.ProbeAll)
	return n.probes.broken(environment, s.Epoch, s.ActivationIndex)
}
