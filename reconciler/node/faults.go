package node

import (
	"context"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// refreshInterval is how often failing layers are probed again, and the results of background probes are collected.
	refreshInterval = 2 * time.Second
	// maxCauses limits the causes that are reported for one environment. The layers beyond it share otherCauses.
	maxCauses   = 50
	otherCauses = "there are too many causes to list; honua environment drift shows all"
)

// followLayers keeps the health of layers up to date between two searches for drift.
func (n *Node) followLayers(ctx context.Context) {
	for clock.Tick(ctx, refreshInterval) {
		for _, s := range n.Serves() {
			if s.Problem == "" && n.probes.needsRefresh(s) {
				n.refreshLayers(ctx, s)
			}
		}
	}
}

// refreshLayers probes the failing layers of an environment, unless an inspection is running.
func (n *Node) refreshLayers(ctx context.Context, s Serving) {
	select {
	case n.inspecting <- struct{}{}:
		defer func() { <-n.inspecting }()
	default:
		return
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	results, ok := n.probeLayers(ctx, s.Environment, registry.ProbeFailing)
	known, _, _ := n.served(s.Environment)
	drift := slices.DeleteFunc(slices.Clone(known.drift), func(d Drift) bool { return d.Kind == DriftSource })
	at := slices.IndexFunc(drift, func(d Drift) bool { return d.Kind == driftData }) // the order of an inspection
	if at < 0 {
		at = len(drift)
	}
	n.report(ctx, s, inspection{drift: slices.Insert(drift, at, layerDrift(results)...), complete: ok})
}

// faultsOf returns what is wrong with an environment on this node, grouped by cause.
func (n *Node) faultsOf(s Serving) []*pb.ServingFaultValue {
	if s.Problem != "" {
		return []*pb.ServingFaultValue{{Kind: fsm.FaultNode, Message: s.Problem}}
	}
	if s.Drift == "" {
		return nil
	}
	known, _, _ := n.served(s.Environment)
	return groupFaults(known.drift)
}

func groupFaults(drift []Drift) (faults []*pb.ServingFaultValue) {
	byCause := map[Drift]*pb.ServingFaultValue{}
	for _, d := range drift {
		cause := d
		cause.Object = ""
		if byCause[cause] == nil && len(faults) >= maxCauses {
			cause.Message = otherCauses
		}
		fault := byCause[cause]
		if fault == nil {
			fault = cause.fault()
			byCause[cause] = fault
			faults = append(faults, fault)
		}
		if d.Kind == DriftSource {
			fault.Layers = append(fault.Layers, d.Object)
		}
	}
	return faults
}

func (d Drift) fault() *pb.ServingFaultValue {
	fault := &pb.ServingFaultValue{Source: d.source, Message: d.Message, Partial: d.partial}
	switch {
	case d.remote:
		fault.Kind = fsm.FaultDatabase
	case d.Kind == DriftSource:
		fault.Kind = fsm.FaultFile
	case d.Kind == driftData:
		fault.Kind = fsm.FaultCopy
	default:
		fault.Kind = fsm.FaultNode
		fault.Message = d.text()
	}
	return fault
}
