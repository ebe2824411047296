package admin

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// compareFiles adds a finding to each node whose copy of a data file differs from the one that most nodes have. If no
// copy is in the majority, the one of the first node counts.
func compareFiles(nodes []*pb.NodeDrift, files []map[string]string) {
	names := map[string]bool{}
	for _, hashes := range files {
		for name := range hashes {
			names[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		holders := map[string][]string{} // nodes by hash
		usual := ""
		for i, node := range nodes {
			if hash := files[i][name]; hash != "" {
				holders[hash] = append(holders[hash], node.GetNodeId())
			}
		}
		for _, hashes := range files {
			if hash := hashes[name]; hash != "" && (usual == "" || len(holders[hash]) > len(holders[usual])) {
				usual = hash
			}
		}
		for i, node := range nodes {
			if hash := files[i][name]; hash != "" && hash != usual {
				node.Findings = append(node.Findings, &pb.DriftFinding{
					Kind: "data", Object: name,
					Message: fmt.Sprintf("the file differs from the one on %s: SHA-256 %.12s here, %.12s there", strings.Join(holders[usual], ", "), hash, usual),
				})
			}
		}
	}
}
