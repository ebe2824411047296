package cluster

import (
	"context"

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
