package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// snapshotInstall compares the peak memory of a follower that installs a snapshot of 1 GB with that of the last release.
func snapshotInstall(ctx context.Context, b *bench) error {
	earlier, err := b.withRelease(released.Newest)
	if err != nil {
		return err
	}
	sides := [2]string{thisBuild, lastRelease}
	var peaks [2][]float64
	var megabytes float64
	for range b.rounds {
		for side, build := range []*bench{b, earlier} {
			dir := filepath.Join(b.scratch, sides[side])
			err := build.runIn(ctx, dir, func(ctx context.Context, b *bench) error {
				peak, size, err := b.installLargeSnapshot(ctx)
				peaks[side] = append(peaks[side], peak)
				megabytes = size
				return err
			})
			if err != nil {
				return err
			}
			if err := os.RemoveAll(dir); err != nil {
				return err
			}
		}
	}
	b.add("snapshot-install/size", "MB", atLeast(1000), megabytes)
	b.addRatio("snapshot-install/rss-peak", "MB", sides, peaks, atMost(noWorse))
	return nil
}

// installLargeSnapshot returns the peak memory of a follower that missed the whole history, and the size of the snapshot
// from which it caught up, in megabytes.
func (b *bench) installLargeSnapshot(ctx context.Context) (peak, size float64, err error) {
	// The cluster retains ten versions of each environment, and a version has to fit into one command.
	s := &seed{
		environments: 480, deployments: 10, versions: 10, versionBytes: 150_000, lagging: true,
		missing: filepath.Join(b.scratch, "no-such-repository"),
	}
	cluster, err := s.plant(b)
	if err != nil {
		return 0, 0, err
	}
	snapshot, err := os.Stat(s.snapshot)
	if err != nil {
		return 0, 0, err
	}
	cluster.start()
	follower := cluster.Nodes[len(cluster.Nodes)-1]
	if err := awaitIndex(ctx, follower, s.state.Index()); err != nil {
		return 0, 0, err
	}
	return peakRSS(follower.PID()), float64(snapshot.Size()) / 1e6, nil
}

// awaitIndex waits until a node's applied index has reached index.
func awaitIndex(ctx context.Context, n *harness.Node, index uint64) error {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	for {
		applied, _, err := n.StateHash(ctx)
		if applied >= index {
			return nil
		}
		if !clock.Sleep(ctx, 200*time.Millisecond) {
			return fmt.Errorf("%s has applied %d of %d entries: %w", n.ID, applied, index, errors.Join(err, ctx.Err()))
		}
	}
}
