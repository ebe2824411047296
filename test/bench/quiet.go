package main

import (
	"context"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/compat/released"
)

const (
	defaultPollSeconds = 30
	// quietRound is a multiple of the intervals at which an idle node writes.
	quietRound = time.Minute
)

// smallRelease is small for 0.6.0.
func (b *bench) smallRelease(ctx context.Context, pollSeconds int) (*running, func(), error) {
	release, err := released.Prepare(released.Sixth)
	if err != nil {
		return nil, nil, err
	}
	earlier := *b
	earlier.program = filepath.Join(release, "honua")
	earlier.scratch = filepath.Join(b.scratch, "release")
	return earlier.small(ctx, pollSeconds)
}

// quiet measures idle clusters of this build, 0.6.0 and etcd at the same time, each with its default settings.
func quiet(ctx context.Context, b *bench) error {
	etcd, err := exec.LookPath(etcdProgram)
	if err != nil {
		return err
	}
	old, endOld, err := b.smallRelease(ctx, defaultPollSeconds)
	if err != nil {
		return err
	}
	defer endOld()
	cluster, end, err := b.small(ctx, defaultPollSeconds)
	if err != nil {
		return err
	}
	defer end()
	peer, err := startEtcd(ctx, etcd, b.scratch)
	if err != nil {
		return err
	}
	defer peer.stop()
	clock.Sleep(ctx, quietRound*3/4) // until the first deployment has left no more to write
	return b.compareIdle(ctx, cluster.pids(), old.pids(), peer.pids())
}

func (b *bench) compareIdle(ctx context.Context, own, old, etcd []int) error {
	var cpu [3][]float64
	before := [2]float64{writtenBy(own), writtenBy(old)}
	for range b.rounds {
		spent, err := cpuDuring(ctx, quietRound, own, etcd, old)
		if err != nil {
			return err
		}
		for i := range cpu {
			cpu[i] = append(cpu[i], 100*sum(spent[i]).Seconds()/quietRound.Seconds())
		}
	}
	nodeDays := nodeCount * float64(b.rounds) * quietRound.Hours() / 24
	written := [2][]float64{{(writtenBy(own) - before[0]) / nodeDays}, {(writtenBy(old) - before[1]) / nodeDays}}
	b.add("quiet/cpu/"+sixthRelease, "%", goal{}, cpu[2]...)
	b.addRatio("quiet/cpu", "%", [2]string{thisBuild, etcdProgram}, [2][]float64{cpu[0], cpu[1]}, atMost(1.3))
	limit := atMost(0.2).missedBecause("each poll appends to the log and replaces the state file")
	b.addRatio("quiet/writes-of-a-node", "MB-per-day", [2]string{thisBuild, sixthRelease}, written, limit)
	return nil
}
