package server

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/api/web"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/replica"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// voterStatusTimeout is how long a read replica waits for the status of a voter.
const voterStatusTimeout = time.Second

// openReplica prepares the monitor of a read replica. A voter has none.
func (srv *Server) openReplica(context.Context) error {
	if !srv.config.Cluster.Voter {
		srv.replica = replica.NewMonitor(replicaNode{srv})
	}
	return nil
}

// webReplica returns what readiness needs to know about a read replica, or nil for a voter.
func (srv *Server) webReplica() *web.Replica {
	if srv.replica == nil {
		return nil
	}
	missing, checked := srv.replica.MissingLayers()
	return &web.Replica{DefaultEnvironment: srv.defaultEnvironment(), LayersChecked: checked, MissingLayers: len(missing)}
}

// replicaNode gives the monitor access to this node and to the voters.
type replicaNode struct{ server *Server }

// DefaultEnvironment returns the environment at /ogc.
func (r replicaNode) DefaultEnvironment() string { return r.server.defaultEnvironment() }

// BrokenLayers returns the layers that fail on this node.
func (r replicaNode) BrokenLayers(ctx context.Context, environment string) ([]string, bool) {
	return r.server.node.BrokenLayers(ctx, environment)
}

// VoterStatuses asks all voters at once.
func (r replicaNode) VoterStatuses(ctx context.Context) []*pb.GetNodeStatusResponse {
	ctx, cancel := context.WithTimeout(ctx, voterStatusTimeout)
	defer cancel()
	members := &nodes{cluster: r.server.cluster, self: r.server.config.Cluster.NodeID, local: r.server.node}
	voters := r.server.group.Voters()
	statuses := make([]*pb.GetNodeStatusResponse, len(voters))
	var asking sync.WaitGroup
	for i, id := range voters {
		asking.Go(func() { statuses[i], _ = members.NodeStatus(ctx, id) }) // a voter that does not respond is left out
	}
	asking.Wait()
	return slices.DeleteFunc(statuses, func(s *pb.GetNodeStatusResponse) bool { return s == nil })
}
