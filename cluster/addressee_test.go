package cluster

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A command never reaches a node of another cluster that now has the leader's address and would execute it there (I3).
func TestCallsReachNobodyElse(t *testing.T) {
	bubble(t, func(l *lab) {
		ours := l.three()
		theirs := l.another("test", [3]string{"d", "e", "f"})
		var leader *machine
		l.eventually(time.Minute, "the other cluster has a leader", func() bool {
			for _, m := range theirs {
				if m.node.leading.Load() != nil {
					leader = m
				}
			}
			return leader != nil
		})
		before := leader.node.Store().State().Index()
		for _, id := range []string{leader.cfg.NodeID, "b"} { // the node there has the same id in another cluster, or another id
			conn, err := ours[0].node.peers.conn(id, leader.cfg.GRPCAdvertise)
			if err != nil {
				l.t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(l.t.Context(), 5*time.Second)
			_, err = pb.NewPeerServiceClient(conn).Propose(ctx, &pb.ProposeRequest{})
			cancel()
			if err == nil {
				l.t.Errorf("%s took a command that was for %s", leader.cfg.NodeID, id)
			}
		}
		if after := leader.node.Store().State().Index(); after != before {
			l.t.Errorf("the other cluster went from index %d to %d", before, after)
		}
	})
}

// A call for another node is also refused on an old connection that used to lead to the right one, and the caller looks
// for the leader again.
func TestCallsForOthersAreRefused(t *testing.T) {
	self := selfID{Cluster: "ours", Node: "a"}
	for _, c := range []struct {
		sent []string
		want error
	}{
		{nil, nil},
		{[]string{forNodeKey, "a", forClusterKey, "ours"}, nil},
		{[]string{forNodeKey, "a", forClusterKey, ""}, nil},
		{[]string{forNodeKey, "b", forClusterKey, "ours"}, ErrNotLeader},
		{[]string{forNodeKey, "a", forClusterKey, "theirs"}, ErrNotLeader},
	} {
		err := addressedTo(metadata.NewIncomingContext(t.Context(), metadata.Pairs(c.sent...)), self)
		if !errors.Is(err, c.want) || (err != nil && !NotExecuted(err)) {
			t.Errorf("%v: %v", c.sent, err)
		}
	}
}

// A connection that leads to another node of the same cluster is given up before anything is asked for.
func TestConnectionsToAnotherNode(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		for name, begin := range map[string]func(*grpc.ClientConn) error{
			"a call": func(c *grpc.ClientConn) error {
				return second(pb.NewPeerServiceClient(c).Propose(l.t.Context(), &pb.ProposeRequest{}))
			},
			"a stream": func(c *grpc.ClientConn) error {
				return second(c.NewStream(l.t.Context(), &grpc.StreamDesc{ServerStreams: true}, "/a.Service/Method"))
			},
		} {
			conn, err := ms[0].node.peers.conn("b", ms[2].cfg.GRPCAdvertise)
			if err != nil {
				l.t.Fatal(err)
			}
			if err := begin(conn); err == nil || !strings.Contains(err.Error(), "c is at the address of b") {
				l.t.Errorf("%s: %v", name, err)
			}
		}
		if _, err := ms[0].node.askPeer(l.t.Context(), Member{ID: "b", GRPC: ms[2].cfg.GRPCAdvertise}); !errors.Is(err, ErrUnknownNode) {
			l.t.Errorf("the state of c is taken for that of b: %v", err)
		}
	})
}

func TestEachNewConnectionIsAsked(t *testing.T) {
	bubble(t, func(l *lab) {
		all := l.three()
		conn, err := all[0].node.peers.conn(all[1].cfg.NodeID, all[1].cfg.GRPCAdvertise)
		if err != nil {
			l.t.Fatal(err)
		}
		// The first connection led to the third node. The second node has its address now.
		a := &addressee{id: all[2].cfg.NodeID, clusterName: "test", who: all[0].node, leave: func() {}}
		a.opened.Store(1)
		a.met.Store(1)
		if err := a.meet(l.t.Context(), conn); err != nil {
			l.t.Errorf("the same connection is asked again: %v", err)
		}
		a.opened.Store(2)
		if err := a.meet(l.t.Context(), conn); err == nil || !strings.Contains(err.Error(), "is at the address of") {
			l.t.Errorf("a new connection to another node: %v", err)
		}
	})
}
