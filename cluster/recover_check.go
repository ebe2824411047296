package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cluster/internal/applier"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// ErrRecoveryNotNeeded means that the other nodes are enough, and that a recovery would lose what they have.
var ErrRecoveryNotNeeded = errors.New("the cluster needs no recovery")

// errNewerLog means that a recovery on this node would lose changes that another survivor has.
var errNewerLog = errors.New("another node has a newer log")

// CheckRecovery returns ErrRecoveryNotNeeded if a leader responds, or if this node and the responding voters that still
// have their data are a majority. It returns another error if a node with a newer log responds, and logs a warning about
// logs that it cannot compare or recover. This node must be stopped.
func CheckRecovery(ctx context.Context, cfg Config) error {
	cfg = cfg.withDefaults()
	plan, err := PlanRecovery(cfg.NodeID, cfg.DataDirectory, cfg.Logger)
	if err != nil {
		return err
	}
	known := map[string]registration{}
	addresses := map[string]string{}
	err = withOfflineDisk(cfg.DataDirectory, cfg.Logger, func(disk *storage.Disk, _ *applier.Applier) error {
		registered, err := readRegistrations(disk)
		for _, a := range registered {
			known[a.node] = a
			addresses[a.node] = a.grpc
		}
		return err
	})
	if err != nil {
		return err
	}
	replies, err := fetchSurvivorStates(ctx, &cfg, plan.NodeID, addresses)
	if err != nil {
		return err
	}
	if err := checkRecoveryNeeded(plan, known, replies); err != nil {
		return err
	}
	return checkNewestLog(&cfg, plan, replies)
}

func checkRecoveryNeeded(plan Recovery, known map[string]registration, replies peerStates) error {
	for id, reply := range replies {
		if reply.GetLeaderId() == id && (plan.ClusterID == "" || reply.GetClusterId() == plan.ClusterID) {
			return fmt.Errorf("%w: %s leads it: start %s, which catches up", ErrRecoveryNotNeeded, id, plan.NodeID)
		}
	}
	var voters int
	var holders []string
	for _, s := range plan.Before {
		if !s.Voter {
			continue
		}
		voters++
		reply := replies[s.ID]
		if s.ID == plan.NodeID || (reply.GetHasState() && reply.GetIncarnation() == known[s.ID].incarnation) {
			holders = append(holders, s.ID)
		}
	}
	slices.Sort(holders)
	switch {
	case len(holders) <= voters/2, plan.interrupted:
		return nil
	case slices.Equal(holders, []string{plan.NodeID}):
		return fmt.Errorf("%w: %s is its only voter: start it", ErrRecoveryNotNeeded, plan.NodeID)
	}
	return fmt.Errorf("%w: %s have its state, and are a majority of its %d voters: start %s",
		ErrRecoveryNotNeeded, strings.Join(holders, ", "), voters, plan.NodeID)
}

// checkNewestLog refuses to recover on a node if a better one responds.
func checkNewestLog(cfg *Config, plan Recovery, replies peerStates) error {
	own := logEnd{node: plan.NodeID, timeline: plan.Timeline, term: plan.LastTerm, index: plan.LastIndex}
	newer := rankLogs(plan.ClusterID, slices.Collect(maps.Values(replies))...).newerThan(own)
	if best, ok := newer.best(); ok {
		return fmt.Errorf("%w: %s, against %s: stop %s, and recover there; --force recovers here nevertheless, and gives up what only %s has",
			errNewerLog, best, own, best.node, best.node)
	}
	if len(newer) > 0 {
		cfg.Logger.Warn("an ephemeral read replica has changes that this recovery loses; no cluster can be recovered there",
			"newer", newer.String(), "this_node", own.String())
	}
	var silent []string
	for _, s := range plan.Before {
		if s.ID != plan.NodeID && replies[s.ID] == nil {
			silent = append(silent, s.ID)
		}
	}
	if len(silent) > 0 {
		cfg.Logger.Warn("these nodes do not respond, so their logs were not compared; if one still has its disk, start it first",
			"nodes", strings.Join(silent, ", "))
	}
	return nil
}

// fetchSurvivorStates calls the nodes at their registered addresses, and omits those that do not respond. It then calls the
// other nodes that these know, because an outdated log lacks those that joined or moved later.
func fetchSurvivorStates(ctx context.Context, cfg *Config, self string, registered map[string]string) (peerStates, error) {
	pool := newPeers(cfg, nil) // GetPeerState needs no policy
	request := &pb.GetPeerStateRequest{ClusterName: cfg.ClusterName, WithPeers: true}
	fetcher := stateFetcher{pool: pool, request: request, timeout: peerconn.ConnectTimeout, log: cfg.Logger}
	replies := peerStates{}
	fetch := func(addresses map[string]string) {
		var peers []Member
		for id, address := range addresses {
			if id != self && address != "" && replies[id] == nil {
				peers = append(peers, Member{ID: id, GRPC: address})
			}
		}
		maps.Copy(replies, fetcher.all(ctx, peers))
	}

	fetch(registered)

	gossiped := map[string]string{}
	for _, reply := range replies {
		maps.Copy(gossiped, reply.GetPeerGrpcAddresses())
	}
	maps.DeleteFunc(gossiped, func(id, address string) bool { return registered[id] == address })
	fetch(gossiped)
	return replies, pool.Close()
}
