package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/faults"
)

const (
	// recoveryTime is how long after the onset of a slow disk the writes are measured, and steadySample for how long.
	recoveryTime = 15 * time.Second
	steadySample = 5 * time.Second
	// steadyPause separates two writes of the client.
	steadyPause = 50 * time.Millisecond
	// slowWriteWithin limits one write. A write that fails counts with this time.
	slowWriteWithin = 10 * time.Second
)

// slowLeaderSide starts a cluster, and calls measure with its leader's process and a client's write.
type slowLeaderSide func(ctx context.Context, b *bench, measure func(pid int, write func(context.Context) error) error) error

// slowLeader measures write latency while only the leader's disk is slow, for this build, the last release and etcd.
// Each round uses a new cluster.
func slowLeader(ctx context.Context, b *bench) error {
	release, err := prepareRelease(released.Newest)
	if err != nil {
		return err
	}
	sides := []struct {
		name string
		run  slowLeaderSide
		goal goal
	}{
		{thisBuild, withHonuaLeader(b.program), atMost(2)},
		{lastRelease, withHonuaLeader(filepath.Join(release, "honua")), goal{}},
		{etcdProgram, withEtcdLeader, goal{}},
	}
	for _, fsync := range []time.Duration{300 * time.Millisecond, time.Second, 2500 * time.Millisecond} {
		good := map[string][]float64{}
		slow := map[string][]float64{}
		for range b.rounds {
			for _, side := range sides {
				measure := func(pid int, write func(context.Context) error) error {
					good[side.name] = append(good[side.name], steadyWrites(ctx, steadySample, write))
					injection, err := faults.Inject(pid, faults.HangSync("", fsync), b.scratch)
					if err != nil {
						return err
					}
					onset, cancel := context.WithTimeout(ctx, recoveryTime)
					defer cancel()
					steadyWrites(onset, recoveryTime, write)
					slow[side.name] = append(slow[side.name], steadyWrites(ctx, steadySample, write))
					return errors.Join(injection.Stop(), ctx.Err())
				}
				err := b.runIn(ctx, b.t.TempDir(), func(ctx context.Context, b *bench) error { return side.run(ctx, b, measure) })
				if err != nil {
					return fmt.Errorf("%s at %s per fsync: %w", side.name, fsync, err)
				}
			}
		}
		for _, side := range sides {
			name := fmt.Sprint("slowleader/", fsync, "/", side.name)
			b.addRatio(name, "ms", [2]string{"after-15s", "good-disks"}, [2][]float64{slow[side.name], good[side.name]}, side.goal)
		}
	}
	return nil
}

// steadyWrites makes one write after the other for a period, and returns their mean time in milliseconds.
func steadyWrites(ctx context.Context, period time.Duration, write func(context.Context) error) float64 {
	var spent time.Duration
	count := 0
	for start := time.Now(); time.Since(start) < period && ctx.Err() == nil; count++ {
		attempt, cancel := context.WithTimeout(ctx, slowWriteWithin)
		begun := time.Now()
		if err := write(attempt); err != nil {
			spent += slowWriteWithin
		} else {
			spent += time.Since(begun)
		}
		cancel()
		clock.Sleep(ctx, steadyPause)
	}
	return milliseconds(spent) / float64(max(1, count))
}

// withHonuaLeader writes with a client that knows all nodes, and begins at the leader.
func withHonuaLeader(program string) slowLeaderSide {
	return func(ctx context.Context, b *bench, measure func(int, func(context.Context) error) error) error {
		cluster, err := b.withProgram(program).small(ctx, defaultPollSeconds)
		if err != nil {
			return err
		}
		defer cluster.stop()
		leader, err := cluster.leader(ctx)
		if err != nil {
			return err
		}
		all, err := cluster.client(slices.Index(cluster.Nodes, leader))
		if err != nil {
			return err
		}
		defer all.Close()
		writes := 0
		return measure(leader.PID(), func(ctx context.Context) error {
			writes++
			return write(ctx, all, "development", writes-1)
		})
	}
}

// withEtcdLeader writes at a follower, because this client cannot move on from a slow node.
func withEtcdLeader(ctx context.Context, b *bench, measure func(int, func(context.Context) error) error) error {
	peer, err := b.startEtcd(ctx)
	if err != nil {
		return err
	}
	defer peer.stop()
	leader, err := peer.leader(ctx)
	if err != nil {
		return err
	}
	follower := peer.nodes[(slices.Index(peer.nodes, leader)+1)%len(peer.nodes)]
	return measure(leader.PID(), func(ctx context.Context) error { return put(ctx, follower.conn, 0) })
}
