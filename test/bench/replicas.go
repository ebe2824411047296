package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/testports"
)

const (
	// churnedReplicas come and go in groups of replicasAtOnce.
	churnedReplicas = 100
	replicasAtOnce  = 5
	// gossipSettles is how long memberlist keeps sending to nodes that left.
	gossipSettles = 35 * time.Second
	// switchedBytes is the size of the file that voters and replicas switch to.
	switchedBytes = 50e6
)

// startReplicas adds ephemeral read replicas, and waits until they are ready.
func (b *bench) startReplicas(ctx context.Context, c *running, count int) (replicas []*harness.Node, err error) {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	// The harness would reuse the ports of earlier replicas, which would hide any cost that the leader has for each host:port.
	ports := testports.ForTest(b.t)
	for slot := range count {
		grpc := ports.Address(3 * slot)
		raft := ports.Address(3*slot + 1)
		gossip := ports.Address(3*slot + 2)
		n := c.NewReplica(slot, c.spec.adjust, func(settings section) {
			settings["Api"].(section)["GrpcAddress"] = grpc
			maps.Copy(settings["Cluster"].(section), section{"RaftAddress": raft, "GossipAddress": gossip})
		})
		n.GRPC = grpc
		n.Raft = raft
		n.Gossip = gossip
		n.Start()
		replicas = append(replicas, n)
	}
	for _, n := range replicas {
		if err := awaitReady(ctx, n); err != nil {
			return nil, err
		}
	}
	return replicas, nil
}

// replicaChurn compares the idle CPU time of two leaders at the same time: one has seen many replicas come and go, the other
// none.
func replicaChurn(ctx context.Context, b *bench) error {
	repo, err := newRepository(b.t, "development")
	if err != nil {
		return err
	}
	var clusters []*running
	for range 2 {
		c, err := b.startCluster(ctx, clusterSpec{
			repository: repo.fileURL(), environments: []string{"development"}, pollSeconds: neverSeconds,
		})
		if err != nil {
			return err
		}
		defer c.stop() //nolint:revive // two clusters, which run until the measurement ends
		clusters = append(clusters, c)
	}
	if err := b.churn(ctx, clusters[0]); err != nil {
		return err
	}
	clock.Sleep(ctx, gossipSettles)
	var churned, untouched []float64
	for range b.rounds {
		spent, err := cpuDuring(ctx, idleFor, clusters[0].pids(), clusters[1].pids())
		if err != nil {
			return err
		}
		churned = append(churned, 100*slices.Max(spent[0]).Seconds()/idleFor.Seconds())
		untouched = append(untouched, 100*slices.Max(spent[1]).Seconds()/idleFor.Seconds())
	}
	b.add("churn/idle-leader/after-100-replicas", "%", goal{}, churned...)
	b.add("churn/idle-leader/without-replicas", "%", goal{}, untouched...)
	b.add("churn/idle-leader/ratio-of-medians", "times", atMost(1.1), median(churned)/median(untouched))
	return nil
}

func (b *bench) churn(ctx context.Context, c *running) error {
	for range churnedReplicas / replicasAtOnce {
		replicas, err := b.startReplicas(ctx, c, replicasAtOnce)
		if err != nil {
			return err
		}
		stopNodes(replicas...)
		for _, n := range replicas {
			if err := os.RemoveAll(n.Dir); err != nil {
				return err
			}
		}
	}
	return c.awaitHealthy(ctx) // which allows only the voters
}

// replicaSwitch deploys a large file to three voters and two replicas, and then once more while one replica is throttled.
func replicaSwitch(ctx context.Context, b *bench) error {
	repo, err := newParcelRepository(ctx, b)
	if err != nil {
		return err
	}
	repo.bytes = switchedBytes
	cluster, err := b.startCluster(ctx, repo.clusterSpec(nodeCount))
	if err != nil {
		return err
	}
	defer cluster.stop()
	replicas, err := b.startReplicas(ctx, cluster, 2)
	if err != nil {
		return err
	}
	defer stopNodes(replicas...)

	var gaps []float64
	for range b.rounds {
		switched, err := cluster.timeSwitch(ctx, repo, replicas, nil)
		if err != nil {
			return err
		}
		for _, n := range replicas {
			gaps = append(gaps, milliseconds(switched[n].Sub(switched[cluster.Nodes[0]]).Abs()))
		}
	}
	b.add("replicas/switch-apart-from-a-voter", "ms", always(1000).asPromised(), gaps...)

	switched, err := cluster.timeSwitch(ctx, repo, replicas[:1], replicas[1])
	if err != nil {
		return err
	}
	voters := switched[cluster.Nodes[0]]
	b.add("replicas/throttled/the-other-switches-apart", "ms", always(1000).asPromised(), milliseconds(switched[replicas[0]].Sub(voters).Abs()))
	b.add("replicas/throttled/not-ready-after", "ms", always(6000).asPromised(), milliseconds(switched[replicas[1]].Sub(voters)))
	return nil
}

// timeSwitch deploys a new version of the file. It returns when the first voter and each replica began to serve it, and when
// the throttled replica, which may be nil, stopped being ready.
func (c *running) timeSwitch(ctx context.Context, repo *parcelRepository, replicas []*harness.Node, throttled *harness.Node) (map[*harness.Node]time.Time, error) {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	const layers = "/ogc/collections"
	before, err := harness.Get(ctx, "http://"+c.Nodes[0].HTTP+layers)
	if err != nil {
		return nil, err
	}
	var (
		mu    sync.Mutex
		times = map[*harness.Node]time.Time{}
	)
	group, ctx := errgroup.WithContext(ctx)
	watch := func(n *harness.Node, path string, done func(harness.Response) bool) {
		group.Go(func() error {
			err := awaitResponse(ctx, n, path, done)
			mu.Lock()
			defer mu.Unlock()
			times[n] = time.Now()
			return err
		})
	}
	for _, n := range append([]*harness.Node{c.Nodes[0]}, replicas...) {
		watch(n, layers, func(r harness.Response) bool { return r.Code == http.StatusOK && r.Digest() != before.Digest() })
	}
	if throttled != nil {
		defer throttle(ctx, throttled.PID())()
		watch(throttled, "/health/ready", func(r harness.Response) bool { return r.Code == http.StatusServiceUnavailable })
	}
	group.Go(func() error {
		_, _, err := repo.deploy(ctx, c, 0)
		return err
	})
	return times, group.Wait()
}

// awaitResponse polls a path, gently enough not to slow down the imports that it waits for.
func awaitResponse(ctx context.Context, n *harness.Node, path string, done func(harness.Response) bool) error {
	for {
		r, err := harness.Get(ctx, "http://"+n.HTTP+path)
		if err == nil && done(r) {
			return nil
		}
		if !clock.Sleep(ctx, 20*time.Millisecond) {
			return fmt.Errorf("%s still answers %s with %d: %w", n.ID, path, r.Code, errors.Join(err, ctx.Err()))
		}
	}
}

// throttle lets the children of a process, which import its files, run for only about a fiftieth of the time.
func throttle(ctx context.Context, pid int) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for clock.Sleep(ctx, 10*time.Millisecond) {
			children := withDescendants(pid)[1:]
			for _, child := range children {
				_ = syscall.Kill(child, syscall.SIGSTOP) // it may have exited
			}
			if len(children) > 0 {
				clock.Sleep(ctx, 490*time.Millisecond)
			}
			for _, child := range children {
				_ = syscall.Kill(child, syscall.SIGCONT)
			}
		}
	})
	return func() { cancel(); running.Wait() }
}
