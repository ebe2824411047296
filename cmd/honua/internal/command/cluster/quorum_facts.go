package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// pollInterval is the time between two observations. It exceeds the time in which followers learn of a commit.
const pollInterval = 250 * time.Millisecond

// observation is a status, and what it says about the quorum.
type observation struct {
	stopcheck.Cluster
	status view.ClusterStatus
}

// observe collects the facts for package stopcheck.
func observe(ctx context.Context, s *cli.Session) (observation, error) {
	stale, err := clusterStatus(ctx, s, cli.ReadFlags{Stale: true})
	if err != nil {
		return observation{}, err
	}
	if !stale.Led() {
		return observeWithoutLeader(ctx, s, stale)
	}
	status, err := cli.RequestStatus(ctx, s, &pb.GetStatusRequest{Consistency: pb.Consistency_CONSISTENCY_LINEARIZABLE, WithBarrier: true})
	if errors.Is(err, client.ErrNoLeader) {
		return observeWithoutLeader(ctx, s, stale)
	}
	if err != nil {
		return observation{}, err
	}
	gossip, err := listMembers(ctx, s)
	return newObservation(status, gossip.Members), err
}

// newObservation interprets a linearizable status. Only gossip tells a node that awaits its vote from a read replica.
func newObservation(status *pb.GetStatusResponse, gossip []view.Member) observation {
	o := observation{status: view.NewClusterStatus(status)}
	o.HasLeader = o.status.Led()
	for _, server := range status.GetServers() {
		shouldVote := server.GetStartedMs() != 0 // a running node that gossip does not list yet may be a voter
		if i := slices.IndexFunc(gossip, func(m view.Member) bool { return m.ID == server.GetId() }); i >= 0 {
			shouldVote = gossip[i].Voter
		}
		member := stopcheck.Member{
			ID: server.GetId(), Voter: server.GetVoter(), AwaitsVote: shouldVote && !server.GetVoter(),
			Replication: stopcheck.Replication(server.GetReplication()), Unavailable: server.GetUnavailable(),
		}
		o.Members = append(o.Members, member)
	}
	return o
}

// observeWithoutLeader calls each voter that seems silent, because the status may come from a node that is itself cut off.
func observeWithoutLeader(ctx context.Context, s *cli.Session, status view.ClusterStatus) (observation, error) {
	o := observation{status: status}
	for _, server := range status.Servers {
		member := stopcheck.Member{ID: server.ID, Voter: server.Voter, Replication: stopcheck.Behind}
		if server.Voter && server.Started == nil && server.GRPCAddress != "" {
			_, err := cli.StatusOf(ctx, s, server.GRPCAddress)
			if errors.Is(err, client.ErrUnreachable) || errors.Is(err, client.ErrTimeout) {
				member.Replication = stopcheck.Silent
			}
		}
		o.Members = append(o.Members, member)
	}
	return o, ctx.Err() // a cancelled call proves nothing
}

func serverOf(status view.ClusterStatus, id string) *view.Server {
	for i := range status.Servers {
		if status.Servers[i].ID == id {
			return &status.Servers[i]
		}
	}
	return nil
}
