package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/memnet"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// lab is a cluster inside one synctest bubble: real nodes with real disks and a network in memory. Time only passes
// while all goroutines wait.
type lab struct {
	t   *testing.T
	net *memnet.Network
	dir string
	all map[string]*machine
	// exits receives the ids of nodes whose watchdog ended the process.
	exits chan string
	tasks *taskLog
}

// machine is a node that can be started, stopped and killed.
type machine struct {
	lab  *lab
	cfg  Config
	ip   string
	node *Node
	// disk, if set, is used instead of a file for the log and the votes.
	disk *frailDisk
	// snapshots, if set, makes the writing of snapshots slow or fail.
	snapshots *snapshotFaults
	// wrapLog, if set, sits between raft and its log.
	wrapLog func(raft.LogStore) raft.LogStore
	// editResponse, if set, may change the node's responses to its peers.
	editResponse func(response any)
	// startReconciler, if set, gives each process a control loop. reconciler is that of the newest process.
	startReconciler func(*Node) (*reconciler, error)
	reconciler      *reconciler
	rank            rankRecord

	cancel context.CancelFunc
	server *grpc.Server
	done   chan error
}

// bubble runs a test in a synctest bubble with a lab, and then stops all machines that still run.
func bubble(t *testing.T, test func(l *lab)) {
	t.Helper()
	t.Parallel()
	runLab(t, test)
}

func runLab(t *testing.T, test func(l *lab)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := &lab{
			t: t, net: memnet.New(), dir: t.TempDir(), all: map[string]*machine{},
			exits: make(chan string, 16), tasks: &taskLog{},
		}
		defer l.end()
		test(l)
	})
}

func (l *lab) end() {
	l.net.Heal()
	var pending sync.WaitGroup
	for _, m := range l.all {
		if m.cancel != nil {
			pending.Go(func() { _ = m.stop() })
		}
	}
	wait.Done(l.t, pending.Wait)
	// Let the timers expire that end the remaining goroutines of memberlist and gRPC, because time stands still once
	// the test returns.
	time.Sleep(time.Minute)
}

// machine returns the configuration of a node that is not started yet.
func (l *lab) machine(id string, change ...func(*Config)) *machine {
	l.t.Helper()
	ip := fmt.Sprintf("10.0.0.%d", len(l.all)+1)
	m := &machine{lab: l, ip: ip, cfg: Config{
		NodeID: id, ClusterName: "test", DataDirectory: filepath.Join(l.dir, id), Voter: true,
		BootstrapExpect: 3, Join: []string{"10.0.0.1:7702", "10.0.0.2:7702", "10.0.0.3:7702"},
		Version: "1.0", InitialSettings: clustertest.Settings, PromotionDelay: 10 * time.Second,
		Logger: l.logger(), LeaderTask: &recordedTask{id: id, log: l.tasks},
	}}
	m.cfg.Exit = func(error) {
		select {
		case l.exits <- id:
		default: // the test does not read them
		}
	}
	for _, f := range change {
		f(&m.cfg)
	}
	m.at(ip)
	l.all[id] = m
	return m
}

// at gives the machine another address.
func (m *machine) at(ip string) {
	m.ip = ip
	m.cfg.Network = m.lab.net.Host(ip)
	m.cfg.RaftBind = ":7701"
	m.cfg.RaftAdvertise = memnet.Addr(ip, 7701)
	m.cfg.GossipBind = ":7702"
	m.cfg.GossipAdvertise = memnet.Addr(ip, 7702)
	m.cfg.GRPCAdvertise = memnet.Addr(ip, 7700)
	m.cfg.HTTPAdvertise = memnet.Addr(ip, 5000)
}

func (l *lab) logger() *slog.Logger {
	if !testing.Verbose() || os.Getenv("CLUSTER_TEST_LOG") == "" {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// start opens and runs the node.
func (m *machine) start() *machine {
	m.lab.t.Helper()
	if err := m.tryStart(); err != nil {
		m.lab.t.Fatalf("%s: %v", m.cfg.NodeID, err)
	}
	return m
}

func (m *machine) tryStart() error {
	node, err := m.open()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	if m.snapshots != nil {
		node.disk.Snapshots = m.snapshots.wrap(node, ctx.Done())
	}
	if m.wrapLog != nil {
		node.disk.Log = m.wrapLog(node.disk.Log)
	}
	m.node = node
	listener, err := m.cfg.Network.Listen(memnet.Addr(m.ip, 7700))
	if err != nil {
		cancel()
		return errors.Join(err, node.Close())
	}
	stopReconciler := func() error { return nil }
	if m.startReconciler != nil && m.cfg.Aside == "" {
		m.reconciler, err = m.startReconciler(node)
		if err != nil {
			m.lab.t.Fatalf("%s: %v", m.cfg.NodeID, err)
		}
		stopReconciler = m.reconciler.stop
	}
	options := []grpc.ServerOption{
		grpc.UnaryInterceptor(m.intercept),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 5 * time.Second, PermitWithoutStream: true}),
	}
	if m.cfg.TLS != nil {
		options = append(options, grpc.Creds(credentials.NewTLS(m.cfg.TLS.ServerConfig())))
	}
	m.server = grpc.NewServer(options...)
	node.RegisterPeerService(m.server)
	served := make(chan struct{})
	server := m.server
	go func() { defer close(served); _ = server.Serve(listener) }()
	m.cancel = cancel
	m.done = make(chan error, 1)
	done := m.done
	go func() {
		err := node.Run(ctx)
		server.Stop()
		<-served
		done <- errors.Join(err, stopReconciler())
	}()
	return nil
}

func (m *machine) intercept(ctx context.Context, request any, _ *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	response, err := handle(ctx, request)
	if m.editResponse != nil && err == nil {
		m.editResponse(response)
	}
	return response, err
}

// stop ends the node with an orderly shutdown.
func (m *machine) stop() error {
	m.cancel()
	m.cancel = nil
	select {
	case err := <-m.done:
		return err
	case <-time.After(wait.Limit):
		return fmt.Errorf("node %s has not stopped within %v", m.cfg.NodeID, wait.Limit)
	}
}

// kill cuts the machine off the network before it stops, so that the others see the same as after kill -9, and releases
// its disk.
func (m *machine) kill() {
	m.lab.net.Down(m.ip)
	_ = m.stop()
	m.lab.net.Up(m.ip)
}

func (m *machine) wipe() {
	m.lab.t.Helper()
	if err := os.RemoveAll(m.cfg.DataDirectory); err != nil {
		m.lab.t.Fatal(err)
	}
	if m.disk != nil {
		m.disk = m.disk.emptied()
	}
}

// three starts a cluster of three nodes and waits until all of them are ready.
func (l *lab) three() [3]*machine {
	l.t.Helper()
	var ms [3]*machine
	for i, id := range []string{"a", "b", "c"} {
		ms[i] = l.machine(id)
	}
	for _, m := range ms {
		m.start()
	}
	l.settle(ms[:]...)
	return ms
}

// settle waits until the nodes have caught up and the state has a record of each.
func (l *lab) settle(ms ...*machine) {
	l.t.Helper()
	l.eventually(30*time.Second, "the cluster settles", func() bool {
		for _, m := range ms {
			record := m.node.Store().State().Node(m.cfg.NodeID)
			if !m.node.Status().CaughtUp || record == nil || record.Incarnation != m.node.Incarnation() {
				return false
			}
		}
		return l.leader() != nil
	})
}

// leader returns the machine that is the leader and ready to accept commands, or nil.
func (l *lab) leader() *machine {
	for _, m := range l.all {
		if m.cancel == nil {
			continue
		}
		if m.node.leading.Load() != nil {
			return m
		}
	}
	return nil
}

func (l *lab) awaitLeader() *machine {
	l.t.Helper()
	var leader *machine
	l.eventually(10*time.Second, "someone leads", func() bool {
		leader = l.leader()
		return leader != nil
	})
	return leader
}

func (l *lab) followers() []*machine {
	var out []*machine
	for _, id := range slices.Sorted(maps.Keys(l.all)) {
		if m := l.all[id]; m.cancel != nil && m != l.leader() {
			out = append(out, m)
		}
	}
	return out
}

// eventually waits until a condition holds, and fails the test after a limit in the bubble's time.
func (l *lab) eventually(limit time.Duration, what string, holds func() bool) {
	l.t.Helper()
	for start := time.Now(); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Since(start) > limit {
			l.t.Fatalf("not within %s: %s", limit, what)
		}
	}
}

// poll returns a command that everybody may propose: it raises the poll generation.
func poll(id string) Command {
	return Command{
		RequestID: id, IssuedAt: time.Now().UnixMilli(), Caller: &pb.Caller{Identity: "tester", Authentication: "none"},
		Payload: clustertest.Poll(),
	}
}

func (m *machine) propose(limit time.Duration, c Command) (fsm.Result, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	result, err := m.node.Propose(ctx, c)
	return result, errors.Join(err, result.Err())
}

func (m *machine) mustPropose(id string) fsm.Result {
	m.lab.t.Helper()
	result, err := m.propose(5*time.Second, poll(id))
	if err != nil {
		m.lab.t.Fatalf("%s proposes %s: %v", m.cfg.NodeID, id, err)
	}
	return result
}

func (m *machine) linear(limit time.Duration) (*fsm.State, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	return m.node.Linearize(ctx)
}

// suffrage returns the role that another node has in this node's raft configuration: nonvoter, voter, or "" if it is
// not there.
func (m *machine) suffrage(id string) string {
	s, ok := m.node.group.Server(id)
	switch {
	case !ok:
		return ""
	case s.Suffrage == raft.Voter:
		return "voter"
	default:
		return "nonvoter"
	}
}

// taskLog checks that leader tasks of one node never overlap.
type taskLog struct {
	mu      sync.Mutex
	running map[string]int
	terms   []timelineTerm
	overlap atomic.Bool
}

// forgetTerms allows the terms so far to be used again, as they are after disks were reverted.
func (l *taskLog) forgetTerms() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.terms = nil
}

// timelineTerm identifies a term. After a recovery, the numbers of the lost nodes' terms can be used again.
type timelineTerm struct {
	recovery string
	number   uint64
}

type recordedTask struct {
	id  string
	log *taskLog
}

// Lead records its beginning and end, and needs some time to end.
func (r *recordedTask) Lead(ctx context.Context, term Term) error {
	r.log.mu.Lock()
	if r.log.running == nil {
		r.log.running = map[string]int{}
	}
	r.log.running[r.id]++
	current := timelineTerm{term.Node.Recovery(), term.Number}
	if r.log.running[r.id] > 1 || slices.Contains(r.log.terms, current) {
		r.log.overlap.Store(true) // I15: one leader per term, one task per node
	}
	r.log.terms = append(r.log.terms, current)
	r.log.mu.Unlock()
	<-ctx.Done()
	time.Sleep(50 * time.Millisecond)
	r.log.mu.Lock()
	r.log.running[r.id]--
	r.log.mu.Unlock()
	return ctx.Err()
}

// removeLog deletes the log and keeps everything else.
func (m *machine) removeLog() {
	m.lab.t.Helper()
	if err := os.Remove(filepath.Join(m.cfg.DataDirectory, storage.LogFile)); err != nil {
		m.lab.t.Fatal(err)
	}
}

// defaultTimeouts are the timeouts of every machine.
var defaultTimeouts = raftgroup.Timeouts{Multiplier: 1}
