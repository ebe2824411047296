package node

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Pacing of the search for drift.
const (
	// defaultProbeInterval is how often the node looks for drift.
	defaultProbeInterval = 10 * time.Second
	// probeShare limits the cost of a comparison: the interval after it is at least this many times as long.
	probeShare = 20
	// maxDatabaseInterval limits that pause for the probes of many tables.
	maxDatabaseInterval = time.Minute
	// maxShownDrift is how many differences a message names.
	maxShownDrift = 8
)

// watchDrift periodically compares the served version with the deployed one. Drift is anything that breaks after a
// deployment has completed. The node repairs or reports it, and never rolls back. The writer of the state files checks
// those at its own interval.
func (n *Node) watchDrift(ctx context.Context) {
	interval := n.config.ProbeInterval
	if interval == 0 {
		interval = defaultProbeInterval
	}
	for pause := interval; clock.Sleep(ctx, pause); {
		// Wait longer, in proportion to the database time that background probes used.
		rest := min(probeShare*n.config.Registry.TakeProbeWork(), maxDatabaseInterval) - pause
		if rest > 0 && !clock.Sleep(ctx, rest) {
			return
		}
		begun := time.Now()
		n.LookForDrift(ctx)
		pause = max(interval, probeShare*time.Since(begun))
	}
}

// LookForDrift runs one drift detection. Run does that periodically.
func (n *Node) LookForDrift(ctx context.Context) {
	for _, s := range n.Serves() {
		if s.Problem == "" {
			_, _ = n.detectDrift(ctx, s, false) // it fails only when the context has ended
			n.layerFiles(ctx, s.Environment)    // large files take longer than an inspection may
		}
	}
}

// detectDrift inspects one environment, one inspection at a time, and records what it found.
func (n *Node) detectDrift(ctx context.Context, s Serving, files bool) (inspection, error) {
	select {
	case n.inspecting <- struct{}{}:
		defer func() { <-n.inspecting }()
	case <-ctx.Done():
		return inspection{}, ctx.Err()
	}
	found := n.inspect(ctx, s, files)
	n.report(ctx, s, found)
	return found, nil
}

// report logs and counts new drift, and records the drift that could not be repaired.
func (n *Node) report(ctx context.Context, s Serving, found inspection) {
	n.meter.record(s.Environment, found)
	var broken []Drift
	for _, d := range found.drift {
		switch {
		case d.Corrected && d.Kind != driftFile: // the writer of the files logs this itself
			n.config.Logger.WarnContext(ctx, msgDriftCorrected, "environment", s.Environment, "kind", d.Kind,
				"object", d.Object, "problem", d.Message)
		case !d.Corrected:
			broken = append(broken, d)
		}
	}
	message := driftMessage(broken)
	if message == "" && !found.complete {
		return // an incomplete inspection does not show that all is well
	}
	if !n.recordDrift(s, broken) {
		return
	}
	if message == "" {
		n.config.Logger.InfoContext(ctx, msgDriftOver, "environment", s.Environment)
		return
	}
	n.config.Logger.WarnContext(ctx, msgDriftFound, "environment", s.Environment, "problem", message)
}

// text returns a difference as health messages show it.
func (d Drift) text() string {
	if d.Kind == DriftSource {
		return "layer " + d.Object + ": " + d.Message
	}
	return d.Kind + ": " + d.Message
}

// driftMessage returns the first few differences in one line, or "" if there are none.
func driftMessage(broken []Drift) string {
	texts := make([]string, len(broken))
	for i, d := range broken {
		texts[i] = d.text()
	}
	return strings.Join(quantity.Truncate(texts, maxShownDrift), "; ")
}

// recordDrift records the result of an inspection, unless another activation is served by now. It reports whether the
// result is new.
func (n *Node) recordDrift(inspected Serving, found []Drift) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.serves[inspected.Environment]
	if s.Epoch != inspected.Epoch || s.ActivationIndex != inspected.ActivationIndex || slices.Equal(s.drift, found) {
		return false
	}
	s.drift = found
	n.serves[inspected.Environment] = s
	return true
}

// InspectDrift compares now what this node has of an environment with what is deployed.
func (n *Node) InspectDrift(ctx context.Context, request *pb.InspectDriftRequest) (*pb.InspectDriftResponse, error) {
	response := &pb.InspectDriftResponse{NodeId: n.config.NodeID}
	for _, s := range n.Serves() {
		if s.Environment != request.GetEnvironment() {
			continue
		}
		response.ActivationIndex = s.ActivationIndex
		if s.Problem != "" {
			response.Findings = append(response.Findings, &pb.DriftFinding{Kind: DriftCatalog, Object: s.Environment, Message: s.Problem})
			return response, nil
		}
		var rows sync.WaitGroup
		if n.config.InspectRows != nil {
			rows.Go(func() { response.Rows = n.config.InspectRows(ctx, s.Environment) })
		}
		found, err := n.detectDrift(ctx, s, true)
		rows.Wait()
		if err != nil {
			return nil, status.FromContextError(err).Err()
		}
		response.Digest = found.digest
		response.DataFiles = n.layerFiles(ctx, s.Environment)
		for _, d := range found.drift {
			if d.Kind == driftData {
				continue // the caller compares DataFiles, which are newer than what the nodes told each other
			}
			response.Findings = append(response.Findings, &pb.DriftFinding{
				Kind: d.Kind, Object: d.Object, Message: d.Message, Corrected: d.Corrected,
			})
		}
		return response, nil
	}
	return nil, status.Errorf(codes.NotFound, "node %s serves nothing of environment %s", n.config.NodeID, request.GetEnvironment())
}
