package deploy

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// unconfirmedTimeout limits the call that checks the members whose report is outstanding.
const unconfirmedTimeout = 2 * time.Second

// warnUnconfirmed names the members that may still serve an earlier version than an environment's active one.
func warnUnconfirmed(ctx context.Context, s *cli.Session, e *pb.Environment) {
	var nodes []string
	for _, served := range e.GetServedBy() {
		if served.GetActivationIndex() < e.GetActivationIndex() {
			nodes = append(nodes, served.GetNodeId())
		}
	}
	if len(nodes) == 0 {
		return
	}
	// A node's report can take a second, so have the cluster check. If that fails, the reports are the best knowledge.
	ctx, cancel := context.WithTimeout(ctx, unconfirmedTimeout)
	defer cancel()
	response, err := pb.NewEnvironmentServiceClient(s).GetEnvironment(ctx, &pb.GetEnvironmentRequest{
		Name: e.GetName(), ReplicasBehindActivation: e.GetActivationIndex(), Consistency: pb.Consistency_CONSISTENCY_STALE,
	})
	if err == nil {
		nodes = response.GetNodesUnconfirmed()
	}
	if len(nodes) > 0 {
		fmt.Fprintf(s.Err, "Warning: %s may still serve an earlier version; honua status says why\n", strings.Join(nodes, ", "))
	}
}
