package main

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// idleFor is the duration of one round without any requests.
const idleFor = 30 * time.Second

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
