package cluster

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/grpc/metadata"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// keepDataKey in the metadata of a removal asks the leader for checkLastHolder.
const keepDataKey = "honua-keep-data"

// RemoveUnlessLastHolder is like Remove, and fails with ErrLastHolder if no other member has one of the node's data files.
func (n *Node) RemoveUnlessLastHolder(ctx context.Context, caller *pb.Caller, nodeID string) (index uint64, err error) {
	return n.remove(metadata.AppendToOutgoingContext(ctx, keepDataKey, "true"), caller, nodeID, true)
}

func asksToKeepData(ctx context.Context) bool {
	return len(metadata.ValueFromIncomingContext(ctx, keepDataKey)) > 0
}

// checkLastHolder needs the membership lock, so that two holders do not count on each other. It goes by the
// configuration, because the state may still name a node that was just removed.
func (n *Node) checkLastHolder(id string) error {
	stays := map[string]bool{}
	for _, s := range n.group.Servers() {
		stays[string(s.ID)] = string(s.ID) != id
	}
	state := n.store.State()
	for f := range state.DataFiles() {
		holders := state.Holders(f)
		if f.Detached && f.Refs > 0 && slices.Contains(holders, id) && !slices.ContainsFunc(holders, func(other string) bool { return stays[other] }) {
			return fmt.Errorf("%w: only node %s has %s", ErrLastHolder, id, f.Path)
		}
	}
	return nil
}
