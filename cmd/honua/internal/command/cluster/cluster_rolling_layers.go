package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/node"
)

// layerBaseline has a node's probes from before its restart, by environment. They come from drift checks, which probe at
// once.
type layerBaseline map[string]*pb.NodeDrift

// probeBaseline records which layers a node serves.
func (r *rolling) probeBaseline(ctx context.Context, server *view.Server) (layerBaseline, error) {
	baseline := layerBaseline{}
	if server.Started == nil {
		return baseline, nil
	}
	for _, served := range server.Serves {
		if served.ActivationIndex == 0 {
			continue
		}
		probe, err := r.probe(ctx, server.ID, served.Environment)
		if err != nil {
			return nil, err
		}
		if probe.GetDigest() == "" { // the restart may be the repair
			fmt.Fprintf(r.session.Err, "warning: %s cannot probe the layers of %s, so they are not verified after its restart\n",
				server.ID, served.Environment)
			continue
		}
		baseline[served.Environment] = probe
	}
	return baseline, nil
}

// checkLayers returns an error unless a node serves every layer of its baseline.
func (r *rolling) checkLayers(ctx context.Context, id string, baseline layerBaseline) error {
	for environment, before := range baseline {
		after, err := r.probe(ctx, id, environment)
		if err == nil {
			err = compareProbes(before, after)
		}
		if err != nil {
			return fmt.Errorf("in %s, %w", environment, err)
		}
	}
	return nil
}

func compareProbes(before, after *pb.NodeDrift) error {
	if after.GetError() != "" {
		return errors.New("its layers cannot be probed: " + terminal.Sanitize(after.GetError()))
	}
	for _, found := range after.GetFindings() {
		brokenBefore := slices.ContainsFunc(before.GetFindings(), func(f *pb.DriftFinding) bool {
			return breaksLayers(f) && f.GetObject() == found.GetObject()
		})
		if breaksLayers(found) && !brokenBefore {
			return errors.New(terminal.Sanitize("it no longer serves " + found.GetObject() + ": " + found.GetMessage()))
		}
	}
	if after.GetActivationIndex() < before.GetActivationIndex() {
		return errors.New("it serves an older version than before")
	}
	return nil
}

func breaksLayers(f *pb.DriftFinding) bool {
	return !f.GetCorrected() && (f.GetKind() == node.DriftSource || f.GetKind() == node.DriftCatalog)
}

// probeTimeout outlasts a drift check that waits for a frozen node, which need not be the one in question.
const probeTimeout = 20 * time.Second

func (r *rolling) probe(ctx context.Context, id, environment string) (*pb.NodeDrift, error) {
	c, err := r.session.Client()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	response, err := c.Environments().CheckDrift(ctx, &pb.CheckDriftRequest{Environment: environment})
	if err != nil {
		return nil, err
	}
	for _, probe := range response.GetNodes() {
		if probe.GetNodeId() == id {
			return probe, nil
		}
	}
	return nil, fmt.Errorf("the drift check omits %s", id)
}
