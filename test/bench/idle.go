package main

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// idleFor is the duration of one round without any requests.
const idleFor = 30 * time.Second

// idle compares a cluster that polls every second with one that does not poll. In each cluster, the node with the
// highest CPU time counts, which is the leader.
func idle(ctx context.Context, b *bench) error {
	repo, err := newRepository(filepath.Join(b.scratch, "repository"), "development")
	if err != nil {
		return err
	}
	defer repo.close()
	var clusters []*running
	for _, seconds := range []int{1, neverSeconds} {
		c, err := startCluster(ctx, b.program, plan{
			dir: filepath.Join(b.scratch, "polling", time.Duration(seconds).String()), repository: repo.httpURL(),
			environments: []string{"development"}, pollSeconds: seconds,
		})
		if err != nil {
			return err
		}
		defer c.stop() //nolint:revive // two clusters, which run until the measurement ends
		clusters = append(clusters, c)
	}
	var perPoll, leading, leader, follower, memory []float64
	for range b.rounds {
		polls := repo.server.Requests(gitserver.List)
		spent, err := cpuDuring(ctx, idleFor, clusters[0].pids(), clusters[1].pids())
		if err != nil {
			return err
		}
		polls = repo.server.Requests(gitserver.List) - polls
		each := func(d time.Duration) float64 { return milliseconds(d) / float64(max(1, polls)) }
		perPoll = append(perPoll, each(sum(spent[0])-sum(spent[1])))
		leading = append(leading, each(slices.Max(spent[0])-slices.Max(spent[1])))
		peak, share := slices.Max(spent[1]), func(d time.Duration) float64 { return 100 * d.Seconds() / idleFor.Seconds() }
		leader = append(leader, share(peak))
		follower = append(follower, share(sum(spent[1])-peak)/(nodeCount-1))
	}
	for _, n := range clusters[0].nodes {
		memory = append(memory, rssOf(n.PID))
	}
	b.add("idle/cpu-of-a-poll-at-the-leader", "ms", timeOfRelease(), leading...)
	b.add("idle/cpu-of-a-poll-all-nodes", "ms", goal{}, perPoll...)
	b.add("idle/cpu-of-the-leader-without-polls", "%", timeOfRelease(), leader...)
	b.add("idle/cpu-of-a-follower-without-polls", "%", timeOfRelease(), follower...)
	b.add("idle/rss-of-each-node", "MB", always(80), memory...)
	return nil
}

// cpuDuring returns the CPU time that each process of each cluster uses in the duration d.
func cpuDuring(ctx context.Context, d time.Duration, clusters ...[]int) ([][]time.Duration, error) {
	before, err := cpuOfAll(clusters)
	if err != nil {
		return nil, err
	}
	if !clock.Sleep(ctx, d) {
		return nil, ctx.Err()
	}
	after, err := cpuOfAll(clusters)
	if err != nil {
		return nil, err
	}
	for i := range before {
		for j := range before[i] {
			before[i][j] = after[i][j] - before[i][j]
		}
	}
	return before, nil
}

func cpuOfAll(clusters [][]int) ([][]time.Duration, error) {
	all := make([][]time.Duration, len(clusters))
	for i, pids := range clusters {
		for _, pid := range pids {
			spent, err := cpuOf(pid)
			if err != nil {
				return nil, err
			}
			all[i] = append(all[i], spent)
		}
	}
	return all, nil
}

func sum(all []time.Duration) (total time.Duration) {
	for _, d := range all {
		total += d
	}
	return total
}
