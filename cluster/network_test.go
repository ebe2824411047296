package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/transport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/testports"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// tcpCluster runs nodes over loopback until the test ends.
func tcpCluster(t testing.TB, n int, change ...func(*Config)) []*Node {
	t.Helper()
	dir := t.TempDir() // must come before the cleanup below, so that it is removed after it
	ports := reserveAddresses(t, 3*n)
	var seeds []string
	for i := range n {
		seeds = append(seeds, ports[3*i+2])
	}
	nodes := make([]*Node, n)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	t.Cleanup(func() { cancel(); wait.Done(t, running.Wait) })
	for i := range n {
		cfg := Config{
			NodeID: fmt.Sprintf("node%d", i+1), ClusterName: "tcp", DataDirectory: filepath.Join(dir, ports[3*i]),
			RaftBind: ports[3*i+1], RaftAdvertise: ports[3*i+1], GossipBind: ports[3*i+2], GossipAdvertise: ports[3*i+2],
			GRPCAdvertise: ports[3*i], BootstrapExpect: n, Join: seeds, Voter: true, Version: "1",
			InitialSettings: clustertest.Settings, Logger: slog.New(slog.DiscardHandler), Exit: func(err error) { t.Error(err) },
		}
		if n == 1 {
			cfg.Join = nil
		}
		for _, f := range change {
			f(&cfg)
		}
		nodes[i] = runTCP(t, ctx, &running, cfg)
	}
	for _, node := range nodes {
		await(t, 30*time.Second, node.NodeID()+" catches up", func() bool { return node.Status().CaughtUp })
	}
	return nodes
}

func runTCP(t testing.TB, ctx context.Context, running *sync.WaitGroup, cfg Config) *Node { //nolint:revive // a test is named first
	t.Helper()
	node, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", cfg.GRPCAdvertise)
	if err != nil {
		t.Fatal(err)
	}
	options := []grpc.ServerOption{grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second})}
	if cfg.TLS != nil {
		options = append(options, grpc.Creds(credentials.NewTLS(cfg.TLS.ServerConfig())))
	}
	server := grpc.NewServer(options...)
	node.RegisterPeerService(server)
	running.Go(func() { _ = server.Serve(listener) })
	running.Go(func() {
		if err := node.Run(ctx); err != nil {
			t.Errorf("%s: %v", cfg.NodeID, err)
		}
		server.Stop()
	})
	return node
}

// reserveAddresses returns loopback addresses that are reserved until the test ends.
func reserveAddresses(t testing.TB, n int) []string {
	t.Helper()
	block := testports.ForTest(t)
	addresses := make([]string, n)
	for i := range addresses {
		addresses[i] = block.Address(i)
	}
	return addresses
}

// await polls until a condition holds, because synctest cannot wait for real connections.
func await(t testing.TB, limit time.Duration, what string, holds func() bool) {
	t.Helper()
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	deadline := time.After(limit)
	for !holds() {
		select {
		case <-ticker.C:
		case <-deadline:
			t.Fatalf("not within %s: %s", limit, what)
		}
	}
}

func TestClusterOverTCP(t *testing.T) {
	for name, change := range map[string]func(*Config){
		"plain": func(*Config) {},
		"mutual TLS and encrypted gossip": func() func(*Config) {
			ca := clustertest.NewCA(t)
			return func(c *Config) {
				c.TLS = ca.IdentityOf("server.tcp.honua")
				c.GossipKey = make([]byte, 32)
			}
		}(),
	} {
		t.Run(name, func(t *testing.T) {
			nodes := tcpCluster(t, 3, change)
			for i, node := range nodes {
				ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
				result, err := node.Propose(ctx, poll(fmt.Sprintf("request-%d", i)))
				if err = errors.Join(err, result.Err()); err != nil {
					t.Fatal(err)
				}
				state, err := nodes[(i+1)%3].Linearize(ctx)
				if err != nil || state.Index() < result.Index {
					t.Fatalf("I8: %v", err)
				}
				cancel()
			}
			await(t, 10*time.Second, "the members find each other", func() bool { return nodes[0].Stats().MembersAlive == 3 })
		})
	}
}

func TestPeerPortsAcceptOnlyNodeCertificates(t *testing.T) {
	ca := clustertest.NewCA(t)
	foreign := clustertest.NewCA(t)
	node := tcpCluster(t, 1, func(c *Config) { c.TLS = ca.IdentityOf("server.tcp.honua") })[0]
	for _, test := range []struct {
		name   string
		client clustertest.TLS
		raft   bool
		code   codes.Code
	}{
		{"a node", ca.IdentityOf("server.tcp.honua"), true, codes.OK},
		{"a client of the same CA", ca.IdentityOf("operator"), false, codes.PermissionDenied},
		{"a node of another cluster", ca.IdentityOf("server.other.honua"), false, codes.PermissionDenied},
		{"a node of another CA", func() clustertest.TLS {
			c := foreign.IdentityOf("server.tcp.honua")
			c.Pool = ca.Pool
			return c
		}(), false, codes.Unavailable},
	} {
		t.Run(test.name, func(t *testing.T) {
			config := test.client.ClientConfig("server.tcp.honua")
			conn, err := grpc.NewClient("passthrough:///"+node.cfg.GRPCAdvertise, grpc.WithTransportCredentials(credentials.NewTLS(config)))
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			_, err = pb.NewPeerServiceClient(conn).GetPeerState(ctx, &pb.GetPeerStateRequest{ClusterName: "tcp"})
			if status.Code(err) != test.code {
				t.Errorf("gRPC: %v", err)
			}
			if open := raftAccepts(t, node.cfg.RaftAdvertise, config); open != test.raft {
				t.Errorf("raft lets it in: %v", open)
			}
		})
	}
}

// raftAccepts reports whether the server keeps a connection after the handshake. In TLS 1.3, a client learns only after
// it that its certificate was refused.
func raftAccepts(t *testing.T, address string, config *tls.Config) bool {
	t.Helper()
	conn, err := tls.Dial("tcp", address, config)
	if err != nil {
		return false
	}
	defer conn.Close()
	if err := conn.SetReadDeadline(time.Now().Add(300 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	_, err = conn.Read(make([]byte, 1))
	timeout, ok := errors.AsType[net.Error](err)
	return ok && timeout.Timeout()
}

func TestOldTLSIsRefused(t *testing.T) {
	ca := clustertest.NewCA(t)
	node := tcpCluster(t, 1, func(c *Config) { c.TLS = ca.IdentityOf("server.tcp.honua") })[0]
	config := ca.IdentityOf("server.tcp.honua").ClientConfig("server.tcp.honua")
	config.MaxVersion = tls.VersionTLS12
	if raftAccepts(t, node.cfg.RaftAdvertise, config) {
		t.Error("TLS 1.2 is accepted")
	}
}

// Strangers that connect and send nothing do not delay others.
func TestSilentClientDelaysNoPeer(t *testing.T) {
	ca := clustertest.NewCA(t)
	node := tcpCluster(t, 1, func(c *Config) { c.TLS = ca.IdentityOf("server.tcp.honua") })[0]
	for range 2 * transport.MaxHandshakes {
		conn, err := net.Dial("tcp", node.cfg.RaftAdvertise)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close() //nolint:revive // there are only a few, and they are closed when the test ends
	}
	start := time.Now()
	if _, err := node.Propose(t.Context(), poll("meanwhile")); err != nil || time.Since(start) > 5*time.Second {
		t.Errorf("%v after %s", err, time.Since(start))
	}
}
