package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cluster/internal/applier"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// ErrRecoveryNotNeeded means that the other nodes are enough, and that a recovery would lose what they have.
var ErrRecoveryNotNeeded = errors.New("the cluster needs no recovery")

// CheckRecovery returns ErrRecoveryNotNeeded if a leader responds, or if this node and the responding voters that still
// have their data are a majority. This node must be stopped.
func CheckRecovery(ctx context.Context, cfg Config) error {
	cfg = cfg.withDefaults()
	plan, err := PlanRecovery(cfg.NodeID, cfg.DataDirectory, cfg.Logger)
	if err != nil {
		return err
	}
	known := map[string]registration{}
	err = withOfflineDisk(cfg.DataDirectory, cfg.Logger, func(disk *storage.Disk, _ *applier.Applier) error {
		registered, err := readRegistrations(disk)
		for _, a := range registered {
			known[a.node] = a
		}
		return err
	})
	if err != nil {
		return err
	}
	replies, err := fetchRegisteredStates(ctx, &cfg, plan.NodeID, known)
	if err != nil {
		return err
	}
	voters, holders := 0, []string{plan.NodeID}
	for _, s := range plan.Before {
		if s.Voter {
			voters++
		}
		if reply := replies[s.ID]; s.Voter && reply.GetHasState() && reply.GetIncarnation() == known[s.ID].incarnation {
			holders = append(holders, s.ID)
		}
	}
	for id, reply := range replies {
		if reply.GetLeaderId() == id && (plan.ClusterID == "" || reply.GetClusterId() == plan.ClusterID) {
			return fmt.Errorf("%w: %s leads it: start %s, which catches up", ErrRecoveryNotNeeded, id, plan.NodeID)
		}
	}
	if len(holders) > voters/2 {
		if voters == 1 {
			return fmt.Errorf("%w: %s is its only voter: start it", ErrRecoveryNotNeeded, plan.NodeID)
		}
		slices.Sort(holders)
		return fmt.Errorf("%w: %s have its state, and are a majority of its %d voters: start %s", ErrRecoveryNotNeeded, strings.Join(holders, ", "), voters, plan.NodeID)
	}
	return nil
}

// fetchRegisteredStates calls the nodes at their registered addresses, and omits those that do not respond.
func fetchRegisteredStates(ctx context.Context, cfg *Config, self string, known map[string]registration) (peerStates, error) {
	var peers []Member
	for id, r := range known {
		if id != self && r.grpc != "" {
			peers = append(peers, Member{ID: id, GRPC: r.grpc})
		}
	}
	pool := newPeers(cfg, nil) // GetPeerState needs no policy
	request := &pb.GetPeerStateRequest{ClusterName: cfg.ClusterName}
	replies := stateFetcher{pool: pool, request: request, timeout: peerconn.ConnectTimeout, log: cfg.Logger}.all(ctx, peers)
	return replies, pool.Close()
}
