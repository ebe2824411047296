package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// window is the duration of one round.
	window = 5 * time.Second
	// manyClients and manyEnvironments are the numbers for a busy cluster.
	manyClients      = 32
	manyEnvironments = 64
)

// operation is what a client repeats.
type operation func(ctx context.Context, to *client.Client, worker, n int) error

// writes measures throughput and latency through the public API.
func writes(ctx context.Context, b *bench) error {
	cluster, err := manyEnvironmentsCluster(ctx, b)
	if err != nil {
		return err
	}
	defer cluster.stop()
	leader, err := cluster.leader(ctx)
	if err != nil {
		return err
	}
	at := 0
	for i, n := range cluster.Nodes {
		if n == leader {
			at = i
		}
	}
	for _, load := range []struct {
		name    string
		clients int
		// first returns the index of the node that a client calls first.
		first func(worker int) int
		do    operation
		goal  goal
	}{
		{"writes/32-clients/at-the-leader", manyClients, func(int) int { return at }, toggle, rateOfRelease()},
		{"writes/32-clients/at-all-nodes", manyClients, func(w int) int { return w }, toggle, goal{}},
		{"writes/1-client/at-the-leader", 1, func(int) int { return at }, toggle, goal{}},
		{"writes/1-client/at-a-follower", 1, func(int) int { return at + 1 }, toggle, goal{}},
		{"reads/32-clients/linearizable", manyClients, func(w int) int { return w }, read(pb.Consistency_CONSISTENCY_LINEARIZABLE), goal{}},
		{"reads/32-clients/stale", manyClients, func(w int) int { return w }, read(pb.Consistency_CONSISTENCY_STALE), goal{}},
		{"reads/1-client/linearizable", 1, func(int) int { return at + 1 }, read(pb.Consistency_CONSISTENCY_LINEARIZABLE), goal{}},
		{"reads/1-client/stale", 1, func(int) int { return at + 1 }, read(pb.Consistency_CONSISTENCY_STALE), goal{}},
	} {
		spent, err := cpuWithNodes()
		if err != nil {
			return err
		}
		rates, latencies, err := hammer(ctx, cluster, b.rounds, load.clients, load.first, load.do)
		if err != nil {
			return fmt.Errorf("%s: %w", load.name, err)
		}
		after, err := cpuWithNodes()
		if err != nil {
			return err
		}
		all := summarise(latencies)
		b.add(load.name+"/rate", "per-s", load.goal, rates...)
		b.add(load.name+"/cpu-with-clients", "ms", goal{}, milliseconds(after-spent)/float64(len(latencies)))
		b.add(load.name+"/p50", "ms", goal{}, all.Median)
		b.add(load.name+"/p99", "ms", goal{}, all.P99)
		if load.clients == manyClients {
			var memory []float64
			for _, n := range cluster.Nodes {
				memory = append(memory, rssOf(n.PID()))
			}
			b.add(load.name+"/rss-of-each-node", "MB", atMost(100).missedBecause("a node retains request ids and audit records, and maps its Raft log"), memory...)
		}
	}
	return nil
}

func manyEnvironmentsCluster(ctx context.Context, b *bench) (*running, error) {
	repo, err := newRepository(b.t, "development")
	if err != nil {
		return nil, err
	}
	names := []string{"development"}
	for i := range manyEnvironments {
		names = append(names, environmentName(i))
	}
	return b.startCluster(ctx, clusterSpec{repository: repo.fileURL(), environments: names, pollSeconds: neverSeconds})
}

func environmentName(i int) string { return fmt.Sprintf("environment-%03d", i) }

// toggle pauses an environment that belongs to this worker, or resumes it.
func toggle(ctx context.Context, to *client.Client, worker, n int) error {
	return write(ctx, to, environmentName((worker+n/2*manyClients)%manyEnvironments), n)
}

func read(consistency pb.Consistency) operation {
	return func(ctx context.Context, to *client.Client, worker, _ int) error {
		_, err := to.Environments().GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: environmentName(worker), Consistency: consistency})
		return err
	}
}

// cpuWithNodes returns the CPU time of the clients, which are in this process, and of the nodes, which are its
// children. The CPU time of an operation hardly depends on the other work of the machine, and its rate does.
func cpuWithNodes() (time.Duration, error) { return cpuOf(os.Getpid()) }

// hammer repeats an operation from many clients, each with its own connections. It returns the rate of each round, and
// all latencies in milliseconds.
func hammer(ctx context.Context, c *running, rounds, clients int, first func(int) int, do operation) (rates, latencies []float64, err error) {
	all := make([]*client.Client, clients)
	for w := range all {
		all[w], err = c.client(first(w))
		if err != nil {
			return nil, nil, err
		}
		defer all[w].Close() //nolint:revive // they are used until the function ends
	}
	for range rounds {
		begun := time.Now()
		took, err := volley(ctx, clients, begun.Add(window), func(ctx context.Context, worker, n int) error { return do(ctx, all[worker], worker, n) })
		if err != nil {
			return nil, nil, err
		}
		rates = append(rates, float64(len(took))/time.Since(begun).Seconds())
		latencies = append(latencies, took...)
	}
	return rates, latencies, nil
}

// volley repeats an operation in many goroutines until a time, and returns how long each took, in milliseconds.
func volley(ctx context.Context, workers int, until time.Time, do func(ctx context.Context, worker, n int) error) ([]float64, error) {
	var all sync.WaitGroup
	took := make([][]float64, workers)
	errs := make([]error, workers)
	for w := range workers {
		all.Go(func() {
			for n := 0; time.Now().Before(until) && ctx.Err() == nil; n++ {
				begun := time.Now()
				errs[w] = do(ctx, w, n)
				if errs[w] != nil {
					return
				}
				took[w] = append(took[w], milliseconds(time.Since(begun)))
			}
		})
	}
	all.Wait()
	var together []float64
	for _, t := range took {
		together = append(together, t...)
	}
	return together, errors.Join(errors.Join(errs...), ctx.Err())
}
