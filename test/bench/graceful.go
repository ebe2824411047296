package main

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// graceful stops leaders with SIGTERM while one client writes without a pause.
func graceful(ctx context.Context, b *bench) error {
	cluster, err := b.small(ctx, neverSeconds)
	if err != nil {
		return err
	}
	defer cluster.stop()
	var gaps, usual []float64
	for round := range b.rounds {
		longest, typical, err := stopLeader(ctx, cluster, round)
		if err != nil {
			return err
		}
		gaps = append(gaps, milliseconds(longest))
		usual = append(usual, milliseconds(typical))
	}
	b.add("graceful/longest-gap", "ms", timeOfRelease(), gaps...)
	b.add("graceful/gap-before", "ms", goal{}, usual...)
	return nil
}

// stopLeader returns the longest time between two accepted writes: during the stop, and in the second before it.
func stopLeader(ctx context.Context, cluster *running, round int) (during, before time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, writeWithin+readyWithin)
	defer cancel()
	leader, err := cluster.leader(ctx)
	if err != nil {
		return 0, 0, err
	}
	all, err := cluster.client(round)
	if err != nil {
		return 0, 0, err
	}
	defer all.Close()
	writing, stop := context.WithCancel(ctx)
	times := make(chan []time.Time, 1)
	failed := make(chan error, 1)
	go func() {
		var accepted []time.Time
		for n := 0; writing.Err() == nil; n++ {
			if err := write(ctx, all, "development", n); err != nil {
				failed <- err
				break
			}
			accepted = append(accepted, time.Now())
		}
		times <- accepted
	}()
	clock.Sleep(ctx, time.Second)
	begun := time.Now()
	err = leader.End(syscall.SIGTERM)
	clock.Sleep(ctx, 500*time.Millisecond)
	stop()
	accepted := <-times
	select {
	case problem := <-failed:
		return 0, 0, problem
	default:
	}
	before = longestGap(accepted, func(at time.Time) bool { return at.Before(begun) })
	during = longestGap(accepted, begun.Before)
	leader.Start()
	return during, before, errors.Join(err, awaitReady(ctx, leader), cluster.awaitHealthy(ctx))
}

// longestGap returns the longest time between two consecutive writes. It only looks at pairs whose second write of selects.
func longestGap(times []time.Time, of func(time.Time) bool) time.Duration {
	longest := time.Duration(0)
	for i := 1; i < len(times); i++ {
		if of(times[i]) {
			longest = max(longest, times[i].Sub(times[i-1]))
		}
	}
	return longest
}
