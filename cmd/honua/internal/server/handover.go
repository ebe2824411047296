package server

import (
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/leader"
)

// repositoryService lets the leader ask this node whether it can read the repository.
type repositoryService struct {
	pb.UnimplementedRepositoryServiceServer
	leader *leader.Leader
}

func (s repositoryService) CheckRepository(ctx context.Context, r *pb.CheckRepositoryRequest) (*pb.CheckRepositoryResponse, error) {
	return s.leader.CheckRepository(ctx, r)
}

// repositoryClient connects to the repositoryService of another node.
func (srv *Server) repositoryClient(id string) (pb.RepositoryServiceClient, error) {
	conn, err := srv.cluster.Conn(id)
	if err != nil {
		return nil, err
	}
	return pb.NewRepositoryServiceClient(conn), nil
}

// repositoryError returns the last error that srv.leader got when it read the repository. srv.node and srv.cluster are
// created before srv.leader, so they call this method instead of srv.leader.RepositoryError.
func (srv *Server) repositoryError() string { return srv.leader.RepositoryError() }

// oldReadings returns the results of srv.leader while this node leads. A follower compares no readings.
func (srv *Server) oldReadings() []*pb.OldReading {
	if status := srv.cluster.Status(); status.LeaderID != status.NodeID {
		return nil
	}
	return srv.leader.OldReadings()
}

// impaired reports whether this node would be a poor leader: it cannot read the repository, or it is unready because it
// cannot serve the active version, as with a full disk.
func (srv *Server) impaired() bool {
	return srv.repositoryError() != "" || (localReport{srv}.Behind() && !srv.ready())
}

// dutyWarnings returns the problems that keep this node from working as the leader or from writing log messages, each
// with its remedy.
func (srv *Server) dutyWarnings() []string {
	found := srv.cluster.Warnings()
	if stuck := health.LoopStuck.With().String(); srv.leader.Stuck() && !slices.Contains(found, stuck) {
		found = append(found, stuck)
	}
	if srv.process.Output == nil {
		return found
	}
	output := srv.process.Output.Status()
	switch {
	case output.Blocked:
		found = append(found, health.LogOutputBlocked.With().String())
	case output.Err != nil:
		found = append(found, health.LogOutputFailed.With(output.Err).String())
	}
	return found
}
