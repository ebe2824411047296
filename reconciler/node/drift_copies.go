package node

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// inspectCopies compares the files of the data directory that an environment reads with their copies on the other nodes. No
// deployment says what is in them, so a file has drifted if more than half of all nodes agree on another content.
func (n *Node) inspectCopies(ctx context.Context, environment string) []Drift {
	if n.config.PeerFiles == nil {
		return nil
	}
	own := n.layerFiles(ctx, environment)
	if len(own) == 0 {
		return nil
	}
	return outvoted(own, n.config.PeerFiles(ctx))
}

// outvoted returns the files for which a majority has another hash. peers has an entry for every other node.
func outvoted(own map[string]string, peers map[string]map[string]string) []Drift {
	var found []Drift
	for _, name := range slices.Sorted(maps.Keys(own)) {
		holders := map[string][]string{}
		for _, id := range slices.Sorted(maps.Keys(peers)) {
			holders[peers[id][name]] = append(holders[peers[id][name]], id)
		}
		for hash, ids := range holders {
			if hash != "" && hash != own[name] && 2*len(ids) > len(peers)+1 {
				found = append(found, Drift{Kind: driftData, Object: name, Message: fmt.Sprintf("%s differs from the file on %s", name, strings.Join(ids, ", "))})
			}
		}
	}
	return found
}

// all returns the hashes that were computed last, by path.
func (f *fileHashes) all() map[string]string {
	f.mu.Lock()
	defer f.mu.Unlock()
	hashes := make(map[string]string, len(f.known))
	for name, file := range f.known {
		hashes[name] = file.hash
	}
	return hashes
}
