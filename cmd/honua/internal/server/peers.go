package server

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/node"
)

// localReport describes this node to its peers.
type localReport struct{ server *Server }

// Serving returns the activation of the default environment, and whether this node is ready.
func (r localReport) Serving() *pb.PeerReport {
	report := r.served()
	report.Ready = r.server.ready()
	return report
}

// Behind reports whether this node serves outdated data: erased rows, or an old version of the default environment.
func (r localReport) Behind() bool {
	state := r.server.cluster.Store().State()
	served := r.served()
	if served.GetErasureIndex() < state.DataRemovedAt() {
		return true
	}
	env := state.Environment(served.GetEnvironment())
	return env != nil && nodecondition.Behind(served.GetEpoch(), served.GetActivationIndex(), env.Active)
}

func (r localReport) served() *pb.PeerReport {
	state := r.server.cluster.Store().State()
	rank := r.server.node.Rank()
	report := &pb.PeerReport{
		NodeId: r.server.cluster.NodeID(), Environment: r.server.defaultEnvironment(),
		ErasureIndex: rank.Erasure, WithdrawalIndex: rank.Withdrawal,
	}
	for env := range state.Environments() {
		if _, serves := r.server.registry.Digest(env.Name); !serves && env.Active != nil && !env.Retired {
			report.LacksEnvironment = true
		}
	}
	for _, s := range r.server.node.Serves() {
		if s.Environment == report.GetEnvironment() {
			report.Epoch = s.Epoch
			report.ActivationIndex = s.ActivationIndex
		}
	}
	return report
}

// nodeService adds the cluster's history and a probe of the disk to the status of the node's control loop.
type nodeService struct {
	*node.Node
	server *Server
}

// GetNodeStatus returns this node's status to a peer.
func (s nodeService) GetNodeStatus(ctx context.Context, r *pb.GetNodeStatusRequest) (*pb.GetNodeStatusResponse, error) {
	response, err := s.Node.GetNodeStatus(ctx, r)
	if err == nil && r.GetIncludeLeaderChanges() {
		response.LeaderChanges = leaderchange.Messages(s.server.cluster.Status().LeaderChanges.Changes())
	}
	if err == nil && probeRequested(ctx) {
		response.FreeBytes, err = s.server.probedFreeBytes(ctx)
	}
	return response, err
}
