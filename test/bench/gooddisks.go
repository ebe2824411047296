package main

import (
	"context"
	"fmt"
	"os/exec"
	"time"

	"github.com/honua-io/honua-gitops/test/compat/released"
)

// idleSample is the length of one measurement of idle CPU time.
const idleSample = 20 * time.Second

// goodDisks compares a cluster whose disks are healthy with the last release and with etcd: the latency of writes, the
// failover after a kill and after a freeze, and the cost of idling.
func goodDisks(ctx context.Context, b *bench) error {
	if err := b.writesBesideRelease(ctx); err != nil {
		return err
	}
	if _, err := exec.LookPath(etcdProgram); err != nil {
		return err
	}
	cluster, err := b.small(ctx, defaultPollSeconds)
	if err != nil {
		return err
	}
	defer cluster.stop()
	old, err := b.smallRelease(ctx, defaultPollSeconds)
	if err != nil {
		return err
	}
	defer old.stop()
	peer, err := b.startEtcd(ctx)
	if err != nil {
		return err
	}
	defer peer.stop()
	clusters := [2]*running{cluster, old}
	if err := b.killLeaders(ctx, clusters, peer); err != nil {
		return err
	}
	if err := b.freezeLeaders(ctx, clusters, peer); err != nil {
		return err
	}
	return b.compareIdling(ctx, clusters, peer)
}

// killLeaders kills the leaders of this build, the last release and etcd in turns.
func (b *bench) killLeaders(ctx context.Context, clusters [2]*running, peer *etcdCluster) error {
	var times [2][]float64
	var others []float64
	fast := 0
	for round := range b.rounds {
		for side, cluster := range clusters {
			took, byFastPath, err := killAndAttribute(ctx, cluster, round)
			if err != nil {
				return err
			}
			times[side] = append(times[side], took)
			if side == 0 && byFastPath {
				fast++
			}
		}
		other, err := peer.loseLeader(ctx, killed())
		if err != nil {
			return err
		}
		others = append(others, other)
	}
	const name = "gooddisks/kill"
	// This build may be slower than the last release by the factor noWorse or by 20 ms, whichever allows more.
	limit := max(noWorse, 1+20/median(times[1]))
	b.addRatio(name, "ms", [2]string{thisBuild, lastRelease}, times, atMost(limit))
	b.add(name+"/etcd", "ms", goal{}, others...)
	b.add(name+"/percent-of-etcd", "%", atMost(5), 100*median(times[0])/median(others))
	b.add(name+"/by-the-fast-path", "%", atLeast(96), 100*float64(fast)/float64(b.rounds))
	return nil
}

// freezeLeaders freezes the leaders of this build, the last release and etcd in turns.
func (b *bench) freezeLeaders(ctx context.Context, clusters [2]*running, peer *etcdCluster) error {
	var times [2][]float64
	var others []float64
	for round := range b.rounds {
		for side, cluster := range clusters {
			took, err := loseLeader(ctx, cluster, round, frozen())
			if err != nil {
				return err
			}
			times[side] = append(times[side], milliseconds(took))
		}
		other, err := peer.loseLeader(ctx, frozen())
		if err != nil {
			return err
		}
		others = append(others, other)
	}
	const name = "gooddisks/freeze"
	b.addRatio(name, "ms", [2]string{thisBuild, etcdProgram}, [2][]float64{times[0], others}, atMost(silentLeaderRatio))
	b.add(name+"/"+lastRelease, "ms", goal{}, times[1]...)
	return nil
}

// compareIdling measures the CPU time of this build, the last release and etcd at the same time, without any requests.
func (b *bench) compareIdling(ctx context.Context, clusters [2]*running, peer *etcdCluster) error {
	var cpu [3][]float64
	for range min(b.rounds, 5) {
		spent, err := cpuDuring(ctx, idleSample, clusters[0].pids(), clusters[1].pids(), peer.pids())
		if err != nil {
			return err
		}
		for i := range cpu {
			cpu[i] = append(cpu[i], 100*sum(spent[i]).Seconds()/idleSample.Seconds())
		}
	}
	var memory []float64
	for _, pid := range clusters[0].pids() {
		memory = append(memory, rssOf(pid))
	}
	const name = "gooddisks/idle-cpu"
	b.addRatio(name, "%", [2]string{thisBuild, lastRelease}, [2][]float64{cpu[0], cpu[1]}, atMost(1.05))
	b.add(name+"/etcd", "%", goal{}, cpu[2]...)
	b.add(name+"/beside-etcd", "times", atMost(1.3), median(cpu[0])/median(cpu[2]))
	b.add("gooddisks/idle-rss-of-each-node", "MB", always(80), memory...)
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
		cluster, err := manyEnvironmentsCluster(ctx, build)
		if err != nil {
			return err
		}
		defer cluster.stop() //nolint:revive // both are used until the function ends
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
