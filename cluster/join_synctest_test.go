package cluster

import (
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// deaf is a network that closes all incoming raft connections of a machine while it is on.
type deaf struct {
	Network
	on atomic.Bool
}

// Listen returns a listener that closes connections if the address is the raft port.
func (d *deaf) Listen(address string) (net.Listener, error) {
	l, err := d.Network.Listen(address)
	if err != nil || address != ":7701" {
		return l, err
	}
	return deafListener{l, d}, nil
}

type deafListener struct {
	net.Listener
	deaf *deaf
}

// Accept closes new connections and waits for the next one while its machine is deaf.
func (l deafListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil || !l.deaf.on.Load() {
			return conn, err
		}
		_ = conn.Close()
	}
}

// A node that is removed after joining but before its first entry hears from nobody and knows no cluster. It must request
// to join again.
func TestNodeRemovedBeforeItsFirstEntryRejoins(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		network := &deaf{}
		network.on.Store(true)
		d := l.machine("d", joiner)
		network.Network = d.cfg.Network
		d.cfg.Network = network
		d.start()
		l.eventually(10*time.Second, "d is admitted", func() bool { return leader.suffrage("d") == "nonvoter" })
		if _, err := leader.node.Remove(l.t.Context(), nil, "d"); err != nil {
			t.Fatal(err)
		}
		if d.node.clusterID() != "" {
			t.Fatal("d has heard of the cluster")
		}
		network.on.Store(false)
		l.settle(d)
		l.eventually(30*time.Second, "d is promoted", func() bool { return leader.suffrage("d") == "voter" })
	})
}

func TestLeaderAmongIgnoresFollowersAndOtherClusters(t *testing.T) {
	n := offlineNode()
	for name, test := range map[string]struct {
		reply *pb.GetPeerStateResponse
		want  bool
	}{
		"the leader": {&pb.GetPeerStateResponse{NodeId: "b", LeaderId: "b", ClusterId: "ours"}, true}, "a follower": {&pb.GetPeerStateResponse{NodeId: "b", LeaderId: "c", ClusterId: "ours"}, false},
		"another cluster's": {&pb.GetPeerStateResponse{NodeId: "b", LeaderId: "b", ClusterId: "theirs"}, false},
	} {
		if got := n.leaderAmong(peerStates{"b": test.reply}); (got != nil) != test.want {
			t.Errorf("%s: %t", name, !test.want)
		}
	}
}

func TestJoinRequestsAreValidated(t *testing.T) {
	n := offlineNode()
	foundCluster(t, n)
	for name, test := range map[string]struct {
		spoil func(*pb.JoinRequest)
		want  error
	}{
		"a new node":                  {func(*pb.JoinRequest) {}, nil},
		"one that was here before":    {func(r *pb.JoinRequest) { r.ClusterId = "ours" }, nil},
		"one of another cluster name": {func(r *pb.JoinRequest) { r.ClusterName = "other" }, errForeignCluster},
		"one with another's data":     {func(r *pb.JoinRequest) { r.ClusterId = "theirs" }, errForeignCluster},
		"an id that is no name":       {func(r *pb.JoinRequest) { r.NodeId = "b c" }, ErrUnapplicable},
		"no data directory":           {func(r *pb.JoinRequest) { r.Incarnation = "" }, ErrUnapplicable},
		"no address for raft":         {func(r *pb.JoinRequest) { r.RaftAddress = "" }, ErrUnapplicable},
		"no address for calls":        {func(r *pb.JoinRequest) { r.GrpcAddress = "" }, ErrUnapplicable},
	} {
		r := &pb.JoinRequest{
			ClusterName: "gis", NodeId: "b", Incarnation: "2", RaftAddress: "b:1", GrpcAddress: "b:2", Format: fsm.FormatVersion, OldestFormat: fsm.OldestFormat,
		}
		test.spoil(r)
		if err := n.checkJoin(r); !errors.Is(err, test.want) || (err == nil) != (test.want == nil) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestForeignNodeIsRefused(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		stranger := l.machine("x", func(c *Config) {
			c.BootstrapExpect = 1
			c.Join = nil
		}).start()
		l.settle(stranger)
		if err := stranger.stop(); err != nil {
			t.Fatal(err)
		}
		stranger.cfg.Join = ms[0].cfg.Join
		stranger.start()
		time.Sleep(30 * time.Second)
		if got := ms[0].suffrage("x"); got != "" {
			t.Errorf("a node of another cluster became a %s", got)
		}
		if len(ms[0].node.group.Servers()) != 3 {
			t.Error("the configuration changed")
		}
	})
}
