package cluster

import (
	"context"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/collector"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// These are the largest numbers of records in a support bundle.
const (
	bundledDeployments = 100
	bundledActivations = 50
	bundledAudit       = 500
)

// clusterParts asks any node for the cluster's servers, and returns the parts of a support bundle that describe the
// whole cluster.
func clusterParts(ctx context.Context, s *cli.Session) ([]collector.Server, []collector.Part, error) {
	status, err := clusterStatus(ctx, s, cli.ReadFlags{Stale: true})
	if err != nil {
		return nil, nil, err
	}
	var servers []collector.Server
	for _, server := range status.Servers {
		servers = append(servers, collector.Server{ID: server.ID, Address: server.GRPCAddress})
	}
	list, failed := cli.ListEnvironments(ctx, s, pb.Consistency_CONSISTENCY_STALE)
	parts := []collector.Part{
		{Name: "status", Read: func(context.Context) (any, error) { return status, nil }},
		{Name: "environments", Read: func(context.Context) (any, error) { return list, failed }},
		{Name: "members", Read: func(ctx context.Context) (any, error) { return listMembers(ctx, s) }},
		{Name: "deployments", Read: func(ctx context.Context) (any, error) {
			return cli.ListDeployments(ctx, s, "", bundledDeployments, pb.Consistency_CONSISTENCY_STALE)
		}},
		{Name: "audit", Read: func(ctx context.Context) (any, error) {
			return cli.ListAuditRecords(ctx, s, &pb.ListAuditRecordsRequest{Consistency: pb.Consistency_CONSISTENCY_STALE}, bundledAudit)
		}},
	}
	for _, e := range list.Environments {
		parts = append(parts, collector.Part{Name: "activations/" + e.Name, Read: func(ctx context.Context) (any, error) {
			return cli.ListActivations(ctx, s, e.Name, bundledActivations, pb.Consistency_CONSISTENCY_STALE)
		}})
	}
	return servers, parts, nil
}
