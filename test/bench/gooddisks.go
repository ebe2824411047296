package main

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/test/compat/released"
)

// idleSample is the length of one measurement of idle CPU time.
const idleSample = 20 * time.Second

// goodDisks checks that the detection of a stuck leader or a hung disk does not slow down a cluster whose disks are
// healthy. It compares write latency, failover time and idle CPU use with those of the last release, and also measures etcd
// for reference.
func goodDisks(ctx context.Context, b *bench) error {
	if err := b.writesBesideRelease(ctx); err != nil {
		return err
	}
	etcd, err := exec.LookPath(etcdProgram)
	if err != nil {
		return err
	}
	cluster, end, err := b.small(ctx, defaultPollSeconds)
	if err != nil {
		return err
	}
	defer end()
	old, endOld, err := b.smallRelease(ctx, released.Newest, defaultPollSeconds)
	if err != nil {
		return err
	}
	defer endOld()
	peer, err := startEtcd(ctx, etcd, b.scratch)
	if err != nil {
		return err
	}
	defer peer.stop()
	if err := b.lossesOnGoodDisks(ctx, "gooddisks/kill", syscall.SIGKILL, [2]*running{cluster, old}, peer); err != nil {
		return err
	}
	if err := b.lossesOnGoodDisks(ctx, "gooddisks/freeze", syscall.SIGSTOP, [2]*running{cluster, old}, peer); err != nil {
		return err
	}
	var cpu [3][]float64
	for range min(b.rounds, 5) {
		spent, err := cpuDuring(ctx, idleSample, cluster.pids(), old.pids(), peer.pids())
		if err != nil {
			return err
		}
		for i := range cpu {
			cpu[i] = append(cpu[i], 100*sum(spent[i]).Seconds()/idleSample.Seconds())
		}
	}
	b.addRatio("gooddisks/idle-cpu", "%", [2]string{thisBuild, lastRelease}, [2][]float64{cpu[0], cpu[1]}, atMost(1.05))
	b.add("gooddisks/idle-cpu/etcd", "%", goal{}, cpu[2]...)
	return nil
}

// lossesOnGoodDisks measures failover in three clusters: one of this build, one of the last release, and one of etcd. In each
// round, it sends the given signal to the leader of each cluster.
func (b *bench) lossesOnGoodDisks(ctx context.Context, name string, signal syscall.Signal, clusters [2]*running, peer *etcdCluster) error {
	var times [2][]float64
	var others []float64
	for round := range b.rounds {
		for side, cluster := range clusters {
			took, err := loseLeader(ctx, cluster, round, signal)
			if err != nil {
				return err
			}
			times[side] = append(times[side], milliseconds(took))
		}
		other, err := peer.loseLeader(ctx, signal)
		if err != nil {
			return err
		}
		others = append(others, other)
	}
	if signal == syscall.SIGSTOP {
		b.addRatio(name, "ms", [2]string{thisBuild, etcdProgram}, [2][]float64{times[0], others}, atMost(silentLeaderRatio))
		b.add(name+"/"+lastRelease, "ms", goal{}, times[1]...)
		return nil
	}
	b.addBesideRelease(name, times)
	b.add(name+"/etcd", "ms", goal{}, others...)
	return nil
}

// writesBesideRelease compares this build's median latency of a write request with that of the last release, for one client and for many.
func (b *bench) writesBesideRelease(ctx context.Context) error {
	earlier, err := b.withRelease(released.Newest)
	if err != nil {
		return err
	}
	var clusters [2]*running
	for side, build := range []*bench{b, earlier} {
		own := *build
		own.scratch = filepath.Join(build.scratch, "writes")
		cluster, end, err := manyEnvironmentsCluster(ctx, &own)
		if err != nil {
			return err
		}
		defer end() //nolint:revive // both are used until the function ends
		clusters[side] = cluster
	}
	for _, clients := range []int{1, manyClients} {
		var times [2][]float64
		for range min(b.rounds, 5) {
			for side, cluster := range clusters {
				_, latencies, err := hammer(ctx, cluster, 1, clients, func(worker int) int { return worker }, toggle)
				if err != nil {
					return err
				}
				times[side] = append(times[side], median(latencies))
			}
		}
		b.addRatio(fmt.Sprintf("gooddisks/write/%d-clients", clients), "ms", [2]string{thisBuild, lastRelease}, times, atMost(noWorse))
	}
	return nil
}

// addBesideRelease records the times of this build (times[0]) and of the last release (times[1]), in milliseconds. This build may
// be slower than the last release by the factor `noWorse` or by 20 ms, whichever allows more.
func (b *bench) addBesideRelease(name string, times [2][]float64) {
	limit := max(noWorse, 1+20/median(times[1]))
	b.addRatio(name, "ms", [2]string{thisBuild, lastRelease}, times, atMost(limit))
}
