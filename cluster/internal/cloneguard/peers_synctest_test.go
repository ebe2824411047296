package cloneguard

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/memnet"
)

// fakePeer responds with its identity. Without one it never responds, like a frozen process.
type fakePeer struct {
	pb.UnimplementedPeerServiceServer
	self *pb.PeerIdentity
}

func (p fakePeer) GetPeerState(ctx context.Context, _ *pb.GetPeerStateRequest) (*pb.GetPeerStateResponse, error) {
	if p.self == nil {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return &pb.GetPeerStateResponse{NodeId: p.self.GetNodeId(), Identity: p.self}, nil
}

// startPeer serves a fakePeer, registers it as an available node, and returns its address.
func startPeer(t *testing.T, network *memnet.Network, store *fsm.Store, id, ip string, self *pb.PeerIdentity) string {
	t.Helper()
	address := memnet.Addr(ip, 7700)
	listener, err := network.Host(ip).Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterPeerServiceServer(server, fakePeer{self: self})
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	registered := &pb.RegisterNode{NodeId: id, Incarnation: "1", GrpcAddress: address, Voter: true}
	clustertest.Apply(t, store, &pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: registered}})
	observed := &pb.ObserveNode{NodeId: id, Incarnation: "1", Available: true}
	clustertest.Apply(t, store, &pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: observed}})
	return address
}

// Node b calls from a new address, and a frozen node has its old one. A later start of b has moved (I14). Any other start
// runs on a copy of b's disk, and must not replace the accepted process (I15).
func TestOnlyALaterStartCountsAsMoved(t *testing.T) {
	const acceptedStart = 5
	for start, want := range map[uint64]error{4: ErrUndecided, 5: ErrUndecided, 6: nil} {
		synctest.Test(t, func(t *testing.T) {
			network := memnet.New()
			store := clustertest.NewStore(t)
			caller := peerconn.Identity{Node: "b", Incarnation: "1", Start: start, StartID: "caller"}
			oldAddress := startPeer(t, network, store, "frozen", "10.0.0.2", nil)
			newAddress := startPeer(t, network, store, "b", "10.0.0.3", caller.Message())

			starts, err := identity.OpenStarts(t.TempDir(), "1", slog.New(slog.DiscardHandler))
			if err != nil {
				t.Fatal(err)
			}
			accepted := identity.Start{Incarnation: "1", Start: acceptedStart, StartID: "accepted", GRPC: oldAddress}
			if _, err := starts.Replace("b", identity.Start{}, accepted); err != nil {
				t.Fatal(err)
			}
			dial := network.Host("10.0.0.1").Dial
			pool := peerconn.NewPool(peerconn.Config{Dial: dial}, nil)
			defer pool.Close()
			g := New(Config{
				Group: raftgroup.New(raftgroup.Config{Self: "a"}), Starts: starts, Store: store, Peers: pool, Dial: dial,
				GRPCAddress: func(string) string { return newAddress },
			})

			duplicate, err := g.Register(t.Context(), caller, newAddress)
			if duplicate != nil || !errors.Is(err, want) {
				t.Errorf("start %d: got %v and %v, want %v", start, duplicate, err, want)
			}
			if replaced := starts.Of("b") != accepted; replaced != (want == nil) {
				t.Errorf("start %d: the accepted process is %+v", start, starts.Of("b"))
			}
		})
	}
}
