package node

import (
	"context"
	"maps"
	"slices"
)

// scrubIndexes verifies all indexes in the background. The next request or probe rebuilds a damaged one.
func (n *Node) scrubIndexes(ctx context.Context, pace func(bytes int)) {
	if n.config.ScrubIndexes != nil {
		n.config.ScrubIndexes(ctx, func(string) bool { return true }, pace)
	}
}

// inspectIndexes verifies the indexes of an environment at full speed. The probe that follows rebuilds a damaged one.
func (n *Node) inspectIndexes(ctx context.Context, environment string) []Drift {
	if n.config.ScrubIndexes == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout/4) // the background scrub gets to the rest
	defer cancel()
	hashes := slices.AppendSeq(n.servedHashes(environment), maps.Values(n.layerFiles(ctx, environment)))
	served := func(hash string) bool { return slices.Contains(hashes, hash) }
	if !n.config.ScrubIndexes(ctx, served, func(int) {}) {
		return nil
	}
	return []Drift{{Kind: DriftContent, Object: environment, Message: "an index was damaged on this node's disk", Corrected: true}}
}
