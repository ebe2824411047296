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

// probeTimeout limits the question to a process whether it still runs. It is shorter than askTimeout, so that the
// process that wants to replace it gets an answer in time.
const probeTimeout = 400 * time.Millisecond

// ErrUndecided means that another process was known for this node, and may still run.
var ErrUndecided = errors.New("another process speaks for that node: it is asked whether it still runs")

// ErrReplaced means that the node was admitted with a new data directory, and comes back with the old one.
var ErrReplaced = errors.New("the cluster has admitted another data directory of that node since")

// Register accepts a process as its node, or returns the known process of that node if that still answers. The first of
// two processes is the node, and the second one runs on a copy. It returns ErrUndecided while it is unknown whether
// the earlier process has ended.
func (g *Guard) Register(ctx context.Context, caller peerconn.Identity, grpc string) (*peerconn.Identity, error) {
	if caller.StartID == "" { // of a build that names no process
		return nil, nil
	}
	if caller.Node == g.cfg.Group.Self() {
		if self := g.cfg.Self(); self.StartID != caller.StartID {
			return &self, nil
		}
		return nil, nil
	}
	for {
		known := g.cfg.Starts.Of(caller.Node)
		if known.StartID != caller.StartID && known.StartID != "" {
			running, err := g.probeOrFollowMove(ctx, caller, known)
			if ctx.Err() != nil { // the caller has gone, and an interrupted question says nothing about the known process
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
				if !done { // another call has accepted a process meanwhile, and all callers must get the same answer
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

// probeOrFollowMove is like running, but does not wait for an address that another node has taken over. That node may be a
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

// Probe asks a known process of a node whether it still runs. It returns the process that answers, which can also be a
// later one on the same data directory, of which this node has not heard yet. It returns nil if there is none. A process
// that accepts a connection and does not answer may only be slow, so the result is ErrUndecided. That is so as well if
// the question was interrupted, or if this node stops and asks nobody any more.
func (g *Guard) Probe(ctx context.Context, node string, known identity.Start) (*peerconn.Identity, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	// The question does not name this node. Otherwise the other process would first ask the same question about this node.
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

// Authorize refuses a connection of a process that is not the known one of its node. If no process is known, it accepts
// this one. Otherwise it asks the known one first, and the caller connects again later.
func (g *Guard) Authorize(caller peerconn.Identity) error {
	if caller.StartID == "" { // of a build that names no process
		return nil
	}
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
			g.cfg.Logger.Error("a node's process is not remembered", "peer", caller.Node, "error", err)
		}
	})
	return fmt.Errorf("%w: %s", ErrUndecided, caller.Node)
}

// TrackReplacements remembers the data directories that were replaced by others. It learns of them from changes in the
// state. A directory that is only unknown may be newer than this node's state.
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
