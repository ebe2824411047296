package node

import (
	"context"
	"sync"

	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// layerProbes has the layers that failed the last probe of each environment.
type layerProbes struct {
	mu     sync.Mutex
	byName map[string]layerProbe
}

type layerProbe struct {
	epoch, index uint64
	broken       []string
}

func (p *layerProbes) record(of Entry, results []registry.ProbeResult) {
	probe := layerProbe{epoch: of.Epoch, index: of.ActivationIndex}
	for _, r := range results {
		if fails(r) {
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

// probeLayers probes what an environment serves, and records which layers are broken.
func (n *Node) probeLayers(ctx context.Context, environment string) ([]registry.ProbeResult, bool) {
	s, _, _ := n.served(environment) // first, so that old results never pass for those of a newer activation
	results, ok := n.config.Registry.Probe(ctx, environment)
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
	n.probeLayers(ctx, environment)
	return n.probes.broken(environment, s.Epoch, s.ActivationIndex)
}
