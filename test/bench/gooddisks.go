package main

import (
	"context"
	"os/exec"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/test/compat/released"
)

// idleSample is the length of one measurement of idle CPU time.
const idleSample = 20 * time.Second

// goodDisks checks that the care for slow disks costs nothing on good ones, in turns with 0.7.0 and etcd.
func goodDisks(ctx context.Context, b *bench) error {
	etcd, err := exec.LookPath(etcdProgram)
	if err != nil {
		return err
	}
	cluster, end, err := b.small(ctx, defaultPollSeconds)
	if err != nil {
		return err
	}
	defer end()
	old, endOld, err := b.smallRelease(ctx, released.Seventh, defaultPollSeconds)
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
	b.addRatio("gooddisks/idle-cpu", "%", [2]string{thisBuild, seventhRelease}, [2][]float64{cpu[0], cpu[1]}, atMost(1.2))
	b.add("gooddisks/idle-cpu/etcd", "%", goal{}, cpu[2]...)
	return nil
}

// lossesOnGoodDisks replaces the leaders of this build, 0.7.0 and etcd.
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
	before := median(times[1])
	b.add(name+"/"+thisBuild, "ms", atMost(max(1.2*before, before+20)), times[0]...)
	b.add(name+"/"+seventhRelease, "ms", goal{}, times[1]...)
	b.add(name+"/etcd", "ms", goal{}, others...)
	return nil
}
