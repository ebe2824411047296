package cli

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// GetStatus returns the status of the cluster, preferably from a node that knows a leader.
func GetStatus(ctx context.Context, s *Session, read ReadFlags) (*pb.GetStatusResponse, error) {
	return RequestStatus(ctx, s, &pb.GetStatusRequest{Consistency: read.Consistency()})
}

// RequestStatus is like GetStatus, for any request.
func RequestStatus(ctx context.Context, s *Session, request *pb.GetStatusRequest) (*pb.GetStatusResponse, error) {
	status, err := pb.NewClusterServiceClient(s).GetStatus(ctx, request)
	if err == nil && !view.NewClusterStatus(status).Led() {
		return anyLed(ctx, s, status), nil
	}
	return status, err
}

// anyLed is called if one node knows no leader. It asks the other nodes of --address, because that node may have been
// removed or cut off while the cluster works.
func anyLed(ctx context.Context, s *Session, status *pb.GetStatusResponse) *pb.GetStatusResponse {
	target, err := s.Target()
	if err != nil || len(target.Addresses) < 2 {
		return status
	}
	for _, address := range target.Addresses {
		other, err := StatusOf(ctx, s, address)
		if err == nil && view.NewClusterStatus(other).Led() {
			return other
		}
	}
	return status
}

// StatusOf asks the node at an address for the status of the cluster.
func StatusOf(ctx context.Context, s *Session, address string) (*pb.GetStatusResponse, error) {
	c, err := s.ClientOf([]string{address})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	return c.Cluster().GetStatus(ctx, &pb.GetStatusRequest{Consistency: pb.Consistency_CONSISTENCY_STALE})
}

// PrintLeaderLine prints which node leads, or why none does.
func PrintLeaderLine(w io.Writer, status view.ClusterStatus) {
	switch {
	case status.Starting():
		fmt.Fprintf(w, "STARTING: %s has not read its Raft log yet\n\n", status.NodeID)
	case !status.Founded():
		fmt.Fprintf(w, "NO CLUSTER YET: %s belongs to none\n\n", status.NodeID)
	case !status.Led():
		fmt.Fprintf(w, "NO LEADER: %d voters have to reach each other; the nodes keep serving their layers\n\n", status.Quorum)
	default:
		fmt.Fprintf(w, "Leader %s, term %d, quorum %d, format %d, answered by %s at index %d\n\n",
			status.LeaderID, status.Term, status.Quorum, status.Format, status.NodeID, status.AppliedIndex)
	}
}

// Role returns a node's role in Raft, as tables show it. The console uses the same names.
func Role(server view.Server) string {
	switch {
	case server.Leader:
		return "leader"
	case server.Voter:
		return "follower"
	}
	return "learner"
}

// statusTimeout limits the time in which one node has to answer.
const statusTimeout = 2 * time.Second
