package cloneguard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// probeTimeout limits a Probe. It is shorter than peerconn.CallTimeout, so that the process whose call caused the probe
// gets its response in time.
const probeTimeout = 400 * time.Millisecond

// ErrUndecided means that another process was known for this node, and may still run.
var ErrUndecided = errors.New("an earlier process of that node may still be running")

// ErrReplaced means that the node was admitted with a new data directory, and comes back with the old one.
var ErrReplaced = errors.New("the cluster has admitted another data directory of that node since")

// Register accepts the caller as the process of its node. If the previously accepted process still responds, the caller
// is a clone, and Register returns that earlier process instead. It returns ErrUndecided while it is unknown whether the
// earlier process has exited.
func (g *Guard) Register(ctx context.Context, caller peerconn.Identity, grpc string) (*peerconn.Identity, error) {
	if caller.StartID == "" { // the caller runs no node, such as honua cluster recover
		return nil, nil
	}
	if caller.Node == g.cfg.Group.Self() {
		if self := g.cfg.Self(); self.StartID != caller.StartID {
			return &self, nil
		}
		return nil, nil
	}
	if g.cfg.Starts.Replaced(caller.Node, caller.Incarnation) {
		return nil, nil // accepting it would make its successor look like the clone; Authorize keeps it out of Raft
	}
	for {
		known := g.cfg.Starts.Of(caller.Node)
		if known.StartID != caller.StartID && known.StartID != "" {
			running, err := g.probeOrFollowMove(ctx, caller, known)
			if ctx.Err() != nil { // a cancelled probe proves nothing about the known process
				return nil, fmt.Errorf("%w: %s", ErrUndecided, caller.Node)
			}
			if err != nil {
				return nil, err
			}
			if running != nil && running.StartID != caller.StartID {
				done, err := g.cfg.Starts.Replace(caller.Node, known, running.Record(known.GRPC))
				if err != nil {
					return nil, err
				}
				if !done { // another call has accepted a process meanwhile, and all callers must get the same response
					continue
				}
				return running, nil
			}
		}
		next := caller.Record(cmp.Or(grpc, known.GRPC, g.cfg.GRPCAddress(caller.Node)))
		if done, err := g.cfg.Starts.Replace(caller.Node, known, next); done || err != nil {
			return nil, err
		}
	}
}

// probeOrFollowMove is like Probe, but does not wait for an address that another node has taken over. That node may be a
// frozen leader, whose followers could otherwise elect no successor (I14).
//
// The caller's own new address proves nothing, because the copy of a frozen node can register one too (I15).
func (g *Guard) probeOrFollowMove(ctx context.Context, caller peerconn.Identity, known identity.Start) (*peerconn.Identity, error) {
	running, err := g.Probe(ctx, caller.Node, known)
	state := g.cfg.Store.State()
	record := state.Node(caller.Node)
	moved := record != nil && record.GRPCAddress != known.GRPC && caller.Start > known.Start
	if !errors.Is(err, ErrUndecided) || !moved || !hasAvailableNodeAt(state, known.GRPC) {
		return running, err
	}
	known.GRPC = record.GRPCAddress
	if remote, _ := g.Probe(ctx, caller.Node, known); remote != nil && remote.StartID == caller.StartID {
		return remote, nil
	}
	return nil, err
}

func hasAvailableNodeAt(state *fsm.State, grpcAddress string) bool {
	for record := range state.Nodes() {
		if record.Available && record.GRPCAddress == grpcAddress {
			return true
		}
	}
	return false
}

// Probe returns the process that now runs on a node's known data directory and address, which may be a later one, or nil
// if there is none. It returns ErrUndecided if the process accepts the connection but does not respond, because it may
// only be slow. It does so too if the call is cancelled, or this node is stopping.
func (g *Guard) Probe(ctx context.Context, node string, known identity.Start) (*peerconn.Identity, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	// The request does not identify this node, or the peer would probe this node in turn before it responds.
	request := &pb.GetPeerStateRequest{ClusterName: g.cfg.ClusterName}
	reply, err := g.cfg.Peers.PeerState(ctx, "start/"+node, node, known.GRPC, request)
	if status.Code(err) == codes.Unavailable {
		// For a moment, a connection fails because of an earlier attempt. The process may have come back since.
		probe, unreachable := g.cfg.Dial(ctx, known.GRPC)
		if unreachable != nil {
			return nil, nil // a process that cannot be reached is gone
		}
		_ = probe.Close()
		again, failed := g.cfg.Peers.Dial(node, known.GRPC, func() {})
		if failed != nil {
			return nil, failed
		}
		defer func() { _ = again.Close() }()
		reply, err = pb.NewPeerServiceClient(again).GetPeerState(ctx, request)
	}
	remote := peerconn.IdentityOf(reply.GetIdentity())
	switch {
	case status.Code(err) == codes.DeadlineExceeded, status.Code(err) == codes.Canceled, errors.Is(err, failure.ErrStopping):
		return nil, fmt.Errorf("%w: %s", ErrUndecided, node)
	case err != nil || remote.StartID == "" || remote.Node != node || remote.Incarnation != known.Incarnation:
		return nil, nil
	}
	return &remote, nil
}

// Authorize rejects a connection unless it comes from the accepted process of its node, or no process is accepted yet.
// After a rejection it probes the accepted process in the background, so that a restarted peer succeeds when it
// reconnects.
func (g *Guard) Authorize(caller peerconn.Identity) error {
	if g.cfg.Starts.Replaced(caller.Node, caller.Incarnation) {
		return fmt.Errorf("%w: %s", ErrReplaced, caller.Node)
	}
	known := g.cfg.Starts.Of(caller.Node)
	switch known.StartID {
	case caller.StartID:
		return nil
	case "":
		_, err := g.cfg.Starts.Replace(caller.Node, known, caller.Record(g.cfg.GRPCAddress(caller.Node)))
		return err
	}
	g.cfg.Tasks.Go(func() {
		ctx, cancel := context.WithTimeout(context.Background(), peerconn.CallTimeout) //nolint:forbidigo // it outlives the connection that brought it up
		defer cancel()
		if _, err := g.Register(ctx, caller, g.cfg.GRPCAddress(caller.Node)); err != nil && !errors.Is(err, ErrUndecided) {
			g.cfg.Logger.Error("failed to record a peer's process", "peer", caller.Node, "error", err)
		}
	})
	return fmt.Errorf("%w: %s", ErrUndecided, caller.Node)
}

// TrackReplacements records each incarnation that the state replaces with another, so that it is rejected if it returns.
// An incarnation that is merely unknown is not rejected, because it may be newer than this node's state.
func (g *Guard) TrackReplacements(ctx context.Context) error {
	known := map[string]string{}
	for {
		changed := g.cfg.Store.Changed()
		for record := range g.cfg.Store.State().Nodes() {
			before := known[record.ID]
			if before != "" && before != record.Incarnation {
				if err := g.cfg.Starts.Admitted(record.ID, before, record.Incarnation); err != nil {
					return err
				}
			}
			known[record.ID] = record.Incarnation
		}
		maps.DeleteFunc(known, func(id, _ string) bool {
			return g.cfg.Store.State().Node(id) == nil && g.cfg.Starts.Of(id).StartID == ""
		})
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		}
	}
}
