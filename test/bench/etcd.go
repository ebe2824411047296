package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const etcdProgram = "etcd"

// etcdCluster is three processes of etcd.
type etcdCluster struct {
	nodes []*etcdNode
	// patience is how long one node may take to accept a write.
	patience time.Duration
}

type etcdNode struct {
	*harness.Node
	conn *grpc.ClientConn
}

// besideEtcd measures a cluster and etcd in turns, if etcd is installed: idle, and with many and few writers.
func besideEtcd(ctx context.Context, b *bench) error {
	if _, err := exec.LookPath(etcdProgram); err != nil {
		fmt.Fprintln(os.Stderr, "  there is no etcd on the PATH, so nothing is compared with it")
		return nil
	}
	cluster, err := manyEnvironmentsCluster(ctx, b)
	if err != nil {
		return err
	}
	defer cluster.stop()
	peer, err := b.startEtcd(ctx)
	if err != nil {
		return err
	}
	defer peer.stop()
	for _, compare := range []func(context.Context, *running, *etcdCluster) error{b.idleBeside, b.writesBeside} {
		if err := compare(ctx, cluster, peer); err != nil {
			return err
		}
	}
	return nil
}

// idleBeside compares the CPU time of both clusters without any requests.
func (b *bench) idleBeside(ctx context.Context, cluster *running, peer *etcdCluster) error {
	spent, err := cpuDuring(ctx, idleFor, cluster.pids(), peer.pids())
	if err != nil {
		return err
	}
	for i, name := range []string{"honua", etcdProgram} {
		share := func(d time.Duration) float64 { return 100 * d.Seconds() / idleFor.Seconds() }
		peak := slices.Max(spent[i])
		b.add("etcd/idle/leader/"+name, "%", goal{}, share(peak))
		b.add("etcd/idle/follower/"+name, "%", goal{}, share(sum(spent[i])-peak)/(nodeCount-1))
	}
	return nil
}

// writesBeside sends writes of one kilobyte to both leaders, in turns, and then compares the memory of the nodes.
func (b *bench) writesBeside(ctx context.Context, cluster *running, peer *etcdCluster) error {
	leader, err := cluster.leader(ctx)
	if err != nil {
		return err
	}
	at := slices.Index(cluster.Nodes, leader)
	first, err := peer.leader(ctx)
	if err != nil {
		return err
	}
	for _, clients := range []int{manyClients, 1} {
		var own, others, share []float64
		for range b.rounds {
			rates, _, err := hammer(ctx, cluster, 1, clients, func(int) int { return at }, toggle)
			if err != nil {
				return err
			}
			rate, err := first.hammer(ctx, clients)
			if err != nil {
				return err
			}
			own = append(own, rates[0])
			others = append(others, rate)
			share = append(share, rates[0]/rate)
		}
		name := fmt.Sprintf("etcd/writes-of-%d/", clients)
		b.add(name+"honua", "per-s", goal{}, own...)
		b.add(name+etcdProgram, "per-s", goal{}, others...)
		b.add(name+"ratio", "times", goal{}, share...)
		if clients == manyClients {
			for i, pids := range [][]int{cluster.pids(), peer.pids()} {
				var memory []float64
				for _, pid := range pids {
					memory = append(memory, rssOf(pid))
				}
				b.add(name+[]string{"honua", etcdProgram}[i]+"/rss-of-each-node", "MB", goal{}, memory...)
			}
		}
	}
	return nil
}

// startEtcd runs etcd in place of Honua on the nodes of a cluster, and waits until it accepts a write.
func (b *bench) startEtcd(ctx context.Context) (*etcdCluster, error) {
	var members []string
	launch := func(n *harness.Node, _ *exec.Cmd) *exec.Cmd {
		command := exec.Command(etcdProgram,
			"--name", n.ID, "--data-dir", filepath.Join(n.Dir, "etcd"), "--log-level", "error",
			"--listen-client-urls", "http://"+n.GRPC, "--advertise-client-urls", "http://"+n.GRPC,
			"--listen-peer-urls", "http://"+n.Raft, "--initial-advertise-peer-urls", "http://"+n.Raft,
			"--initial-cluster", strings.Join(members, ","),
		)
		if b.launch != nil {
			return b.launch(n, command)
		}
		return command
	}
	nodes := harness.Start(b.t, harness.Options{Idle: true, Nodes: nodeCount, Program: etcdProgram, Launch: launch}).Nodes
	for _, n := range nodes {
		members = append(members, n.ID+"=http://"+n.Raft)
	}
	c := &etcdCluster{patience: attempt}
	for _, n := range nodes {
		conn, err := dialEtcd(n)
		if err != nil {
			return nil, err
		}
		c.nodes = append(c.nodes, &etcdNode{n, conn})
		n.Start()
	}
	if err := c.write(ctx); err != nil {
		c.stop()
		return nil, err
	}
	return c, nil
}

// dialEtcd returns a new connection with gRPC's default settings.
func dialEtcd(n *harness.Node) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///"+n.GRPC, grpc.WithTransportCredentials(insecure.NewCredentials()))
}

func (c *etcdCluster) stop() {
	for _, n := range c.nodes {
		_ = n.conn.Close()
		stopNodes(n.Node)
	}
}

func (c *etcdCluster) pids() (pids []int) {
	for _, n := range c.nodes {
		pids = append(pids, n.PID())
	}
	return pids
}

// attempt is the patience on fast disks. A follower that still waits for a dead leader would take seconds.
const attempt = 100 * time.Millisecond

// write asks one node after the other until one accepts the write.
func (c *etcdCluster) write(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, writeWithin)
	defer cancel()
	for {
		for _, n := range c.nodes {
			trying, stop := context.WithTimeout(ctx, c.patience)
			err := put(trying, n.conn, 0)
			stop()
			if err == nil {
				return nil
			}
		}
		if !clock.Sleep(ctx, time.Millisecond) {
			return fmt.Errorf("etcd accepts no write: %w", ctx.Err())
		}
	}
}

// leader waits until a node says that it leads.
func (c *etcdCluster) leader(ctx context.Context) (*etcdNode, error) {
	for {
		for _, n := range c.nodes {
			if leads, err := n.leads(ctx); err == nil && leads {
				return n, nil
			}
		}
		if !clock.Sleep(ctx, 10*time.Millisecond) {
			return nil, fmt.Errorf("etcd has no leader: %w", ctx.Err())
		}
	}
}

// responds reports whether the node responds.
func (n *etcdNode) responds(ctx context.Context) bool {
	_, err := n.leads(ctx)
	return err == nil
}

// hammer sends writes from many clients, each with its own connection, and returns the rate.
func (n *etcdNode) hammer(ctx context.Context, clients int) (perSecond float64, err error) {
	conns := make([]*grpc.ClientConn, clients)
	for i := range conns {
		conns[i], err = dialEtcd(n.Node)
		if err != nil {
			return 0, err
		}
		defer conns[i].Close() //nolint:revive // they are used until the function ends
	}
	begun := time.Now()
	took, err := volley(ctx, clients, begun.Add(window), func(ctx context.Context, worker, _ int) error {
		return put(ctx, conns[worker], worker)
	})
	return float64(len(took)) / time.Since(begun).Seconds(), err
}

// The following two methods write and read etcd's messages by the numbers of their fields, so that the module does not
// depend on etcd's client.

// put stores a value of the size that other writes have.
func put(ctx context.Context, conn *grpc.ClientConn, key int) error {
	fields := protowire.AppendTag(nil, 1, protowire.BytesType)
	fields = protowire.AppendString(fields, environmentName(key))
	fields = protowire.AppendTag(fields, 2, protowire.BytesType)
	fields = protowire.AppendString(fields, reason)
	request := &emptypb.Empty{}
	request.ProtoReflect().SetUnknown(fields)
	return conn.Invoke(ctx, "/etcdserverpb.KV/Put", request, &emptypb.Empty{})
}

// leads reports whether the node is the leader.
func (n *etcdNode) leads(ctx context.Context) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	status := &emptypb.Empty{}
	if err := n.conn.Invoke(ctx, "/etcdserverpb.Maintenance/Status", &emptypb.Empty{}, status); err != nil {
		return false, err
	}
	header, err := field(status.ProtoReflect().GetUnknown(), 1)
	if err != nil {
		return false, err
	}
	member, err := field(header.bytes, 2)
	if err != nil {
		return false, err
	}
	leader, err := field(status.ProtoReflect().GetUnknown(), 4)
	return err == nil && leader.number == member.number, err
}

// fieldValue is a number or a text in a message.
type fieldValue struct {
	number uint64
	bytes  []byte
}

var errNoField = errors.New("etcd's answer lacks a field")

// field returns the first value with this number.
func field(message []byte, number protowire.Number) (fieldValue, error) {
	for len(message) > 0 {
		found, kind, size := protowire.ConsumeTag(message)
		if size < 0 {
			return fieldValue{}, protowire.ParseError(size)
		}
		message = message[size:]
		length := protowire.ConsumeFieldValue(found, kind, message)
		if length < 0 {
			return fieldValue{}, protowire.ParseError(length)
		}
		if found == number {
			var value fieldValue
			switch kind {
			case protowire.VarintType:
				value.number, _ = protowire.ConsumeVarint(message)
			case protowire.BytesType:
				value.bytes, _ = protowire.ConsumeBytes(message)
			}
			return value, nil
		}
		message = message[length:]
	}
	return fieldValue{}, errNoField
}
