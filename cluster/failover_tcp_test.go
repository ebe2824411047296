package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// wire is the TCP network of one node, with the faults of firewalls and proxies.
type wire struct {
	tcpNetwork
	mu       sync.Mutex
	dialed   map[*net.TCPConn]string
	rejected map[string]bool
	// dials counts the attempts by address.
	dials map[string]int
}

func (w *wire) Dial(ctx context.Context, address string) (net.Conn, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.dials[address]++
	if w.rejected[address] {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	conn, err := newTCPNetwork().Dial(ctx, address)
	if tcp, ok := conn.(*net.TCPConn); ok {
		w.dialed[tcp] = address
	}
	return conn, err
}

// reset ends the connections to a node with a TCP reset. With reject, it refuses new ones too.
func (w *wire) reset(to *wiredNode, reject bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	addresses := []string{to.cfg.RaftAdvertise, to.cfg.GRPCAdvertise}
	for _, address := range addresses {
		w.rejected[address] = reject
	}
	for conn, address := range w.dialed {
		if slices.Contains(addresses, address) {
			_ = conn.SetLinger(0)
			_ = conn.Close()
			delete(w.dialed, conn)
		}
	}
}

func (w *wire) dialsTo(to *wiredNode) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.dials[to.cfg.RaftAdvertise]
}

// replaceableTLS is a certificate that can be replaced while the node runs.
type replaceableTLS struct {
	atomic.Pointer[clustertest.TLS]
}

func (r *replaceableTLS) ServerConfig() *tls.Config {
	return &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return r.Load().ServerConfig(), nil }}
}

func (r *replaceableTLS) ClientConfig(name string) *tls.Config { return r.Load().ClientConfig(name) }

func (r *replaceableTLS) issue(ca *clustertest.CA) {
	identity := ca.IdentityOf("server.tcp.honua")
	r.Store(&identity)
}

type wiredNode struct {
	*Node
	cfg         Config
	wire        *wire
	certificate *replaceableTLS
	stop        func()
}

func (n *wiredNode) start(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	n.Node = runTCP(t, ctx, &running, n.cfg)
	n.stop = func() { cancel(); wait.Done(t, running.Wait) }
}

// wiredCluster is three voters with mutual TLS on loopback, each behind a proxy on its raft port. Its timeouts are long, so
// that a busy machine causes no election.
type wiredCluster struct {
	t         *testing.T
	ca        *clustertest.CA
	leader    *wiredNode
	followers []*wiredNode
	term      uint64
	writes    int
	// closesIdle makes the proxies close connections that are idle for a moment. closedIdle counts them.
	closesIdle atomic.Bool
	closedIdle atomic.Int64
}

func newWiredCluster(t *testing.T) *wiredCluster {
	t.Helper()
	c := &wiredCluster{t: t, ca: clustertest.NewCA(t)}
	dir := t.TempDir()
	ports := reserveAddresses(t, 9)
	var nodes []*wiredNode
	for i := range 3 {
		n := &wiredNode{
			wire:        &wire{dialed: map[*net.TCPConn]string{}, rejected: map[string]bool{}, dials: map[string]int{}},
			certificate: &replaceableTLS{},
		}
		n.certificate.issue(c.ca)
		n.cfg = Config{
			NodeID: fmt.Sprint("node", i+1), ClusterName: "tcp", DataDirectory: filepath.Join(dir, fmt.Sprint(i)), Voter: true,
			RaftBind: ports[i], RaftAdvertise: c.proxy(ports[i]), GRPCAdvertise: ports[3+i], GossipBind: ports[6+i], GossipAdvertise: ports[6+i],
			BootstrapExpect: 3, Join: ports[6:], RaftMultiplier: 6, TLS: n.certificate, Network: n.wire,
			InitialSettings: clustertest.Settings, Logger: slog.New(slog.DiscardHandler), Exit: func(err error) { t.Error(err) },
		}
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		n.start(t)
		t.Cleanup(func() { n.stop() })
	}
	for _, n := range nodes {
		c.awaitMember(n)
	}
	for _, n := range nodes {
		if status := n.Status(); status.State == StateLeader {
			c.leader = n
			c.term = status.Term
		} else {
			c.followers = append(c.followers, n)
		}
	}
	return c
}

func (c *wiredCluster) awaitMember(n *wiredNode) {
	c.t.Helper()
	await(c.t, time.Minute, n.NodeID()+" is a member", func() bool {
		return n.Status().CaughtUp && n.Store().State().Node(n.NodeID()) != nil
	})
}

// proxy forwards connections to an address, and returns its own.
func (c *wiredCluster) proxy(target string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		c.t.Fatal(err)
	}
	var running sync.WaitGroup
	c.t.Cleanup(func() { _ = listener.Close(); wait.Done(c.t, running.Wait) })
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", target)
			if err != nil {
				_ = client.Close()
				continue
			}
			var answered atomic.Bool
			running.Go(func() { c.forward(server, client, &answered, false) })
			running.Go(func() { c.forward(client, server, &answered, true) })
		}
	})
	return listener.Addr().String()
}

// forward copies data in one direction. A connection is idle if the server sent the last data and the handshake is complete.
// On a busy machine, a handshake takes longer than idleAfter. Closing it would partition the nodes.
func (c *wiredCluster) forward(to, from net.Conn, answered *atomic.Bool, fromServer bool) {
	const (
		idleAfter      = 50 * time.Millisecond
		handshakeTurns = 2
	)
	defer to.Close()
	defer from.Close()
	buffer := make([]byte, 32<<10)
	serverTurns := 0
	for {
		if fromServer {
			_ = from.SetReadDeadline(time.Now().Add(idleAfter))
		}
		n, err := from.Read(buffer)
		if timeout, ok := errors.AsType[net.Error](err); ok && timeout.Timeout() {
			if c.closesIdle.Load() && answered.Load() && serverTurns > handshakeTurns {
				c.closedIdle.Add(1)
				return
			}
			continue
		}
		if wasAnswered := answered.Swap(fromServer); fromServer && !wasAnswered {
			serverTurns++
		}
		if _, failed := to.Write(buffer[:n]); err != nil || failed != nil {
			return
		}
	}
}

// resetAndAwaitProbes resets all connections of the leader, and waits until both followers have probed its port.
func (c *wiredCluster) resetAndAwaitProbes() {
	c.t.Helper()
	before := []int{c.followers[0].wire.dialsTo(c.leader), c.followers[1].wire.dialsTo(c.leader)}
	await(c.t, time.Minute, "both followers probe the leader", func() bool {
		probed := true
		for i, f := range c.followers {
			if f.wire.dialsTo(c.leader) == before[i] {
				c.leader.wire.reset(f, false)
				probed = false
			}
		}
		return probed
	})
}

// checkNoElection commits a write through each follower, and checks that the first leader still leads.
func (c *wiredCluster) checkNoElection(after string) {
	c.t.Helper()
	for _, n := range c.followers {
		c.writes++
		result, err := n.Propose(c.t.Context(), poll(fmt.Sprint("write-", c.writes)))
		if err == nil {
			_, err = n.awaitApplied(c.t.Context(), result.Index)
		}
		if err != nil {
			c.t.Fatalf("%s: %v", after, err)
		}
		term := n.Status().Term
		count := n.Stats().FastFailovers
		if term != c.term || count > 0 {
			c.t.Fatalf("%s: %s is in term %d instead of %d, after %d fast failovers", after, n.NodeID(), term, c.term, count)
		}
	}
}

func TestConnectionFaultsCauseNoElection(t *testing.T) {
	t.Parallel()
	c := newWiredCluster(t)
	first := c.followers[0] // its id makes it the candidate

	c.resetAndAwaitProbes()
	c.checkNoElection("reset connections")

	c.leader.certificate.issue(c.ca)
	c.resetAndAwaitProbes()
	c.checkNoElection("a replaced certificate")

	c.closesIdle.Store(true)
	await(t, time.Minute, "the proxies close idle connections", func() bool { return c.closedIdle.Load() >= 10 })
	c.closesIdle.Store(false)
	c.checkNoElection("a proxy that closes idle connections")

	first.stop()
	first.start(t)
	c.awaitMember(first)
	c.checkNoElection("a restarted follower")

	first.wire.reset(c.leader, true)
	c.leader.wire.reset(first, true)
	before := first.wire.dialsTo(c.leader)
	await(t, time.Minute, "the follower gives up on the leader", func() bool {
		return first.Status().State == StateCandidate && first.wire.dialsTo(c.leader) > before
	})
	first.wire.reset(c.leader, false)
	c.leader.wire.reset(first, false)
	await(t, time.Minute, "the follower hears its leader again", func() bool { return first.Status().HasQuorum })
	c.checkNoElection("a firewall that rejects one link")
}
