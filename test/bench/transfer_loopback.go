package main

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/compat/released"
)

// parcelSite is a cluster with a repository of parcels.
type parcelSite struct {
	cluster *running
	repo    *parcelRepository
}

// startParcelSites starts a site with this build and one with the last release. Both serve a file of this size.
func (b *bench) startParcelSites(ctx context.Context, bytes int) (sites [2]parcelSite, err error) {
	earlier, err := b.withRelease(released.Newest)
	if err != nil {
		return sites, err
	}
	for side, build := range []*bench{b, earlier} {
		repo, err := newParcelRepository(ctx, build)
		if err != nil {
			return sites, err
		}
		repo.bytes = bytes
		p := repo.clusterSpec(nodeCount)
		p.limits = section{"MaxDataFileBytes": 2 * bytes} // the file is slightly larger than requested, and 512 MiB is the default limit
		cluster, err := build.startCluster(ctx, p)
		if err != nil {
			return sites, err
		}
		if _, _, err := repo.deploy(ctx, cluster, 0); err != nil {
			return sites, err
		}
		sites[side] = parcelSite{cluster, repo}
	}
	return sites, nil
}

// transferOnLoopback measures what deltas and compression cost where bytes are free.
func transferOnLoopback(ctx context.Context, b *bench) error {
	sites, err := b.startParcelSites(ctx, b.parcelMegabytes*1e6)
	if err != nil {
		return err
	}
	for _, change := range []string{"ten-changes", "all-changed"} {
		var cpu [2][]float64
		times, err := b.alternate(func(side int) (float64, error) {
			if change == "all-changed" {
				sites[side].repo.generation++
			}
			cost, err := sites[side].deploy(ctx)
			cpu[side] = append(cpu[side], cost.cpu)
			return cost.latency, err
		})
		if err != nil {
			return err
		}
		name := "transfer/loopback/" + change
		sides := [2]string{thisBuild, lastRelease}
		b.addRatio(name, "ms", sides, times, atMost(noWorse))
		b.addRatio(name+"/cpu", "cpu-ms", sides, [2][]float64{cpu[0][1:], cpu[1][1:]}, goal{})
	}
	return nil
}

// deploy commits the next version of the file, and measures its deployment.
func (s parcelSite) deploy(ctx context.Context) (cost sample, err error) {
	pids := [][]int{s.cluster.pids()}
	before, err := cpuOfAll(pids)
	if err != nil {
		return cost, err
	}
	took, _, err := s.repo.deploy(ctx, s.cluster, 0)
	if err != nil {
		return cost, err
	}
	after, err := cpuOfAll(pids)
	if err != nil {
		return cost, err
	}
	return sample{latency: milliseconds(took), cpu: milliseconds(sum(after[0]) - sum(before[0]))}, nil
}

// transferMemory compares the peak memory of the nodes' own processes with that of the last release. Their children import
// and compare the file, and would hide the difference.
func transferMemory(ctx context.Context, b *bench) error {
	sites, err := b.startParcelSites(ctx, b.largeMebibytes<<20)
	if err != nil {
		return err
	}
	var peaks [2][]float64
	for range b.rounds {
		for side, site := range sites {
			peak, err := site.peakOwnMemory(ctx)
			if err != nil {
				return err
			}
			peaks[side] = append(peaks[side], peak)
		}
	}
	name := fmt.Sprintf("transfer/memory/%d-MiB/", b.largeMebibytes)
	b.add(name+thisBuild, "MB", goal{}, peaks[0]...)
	b.add(name+lastRelease, "MB", goal{}, peaks[1]...)
	b.add(name+"more", "MB", atMost(32), median(peaks[0])-median(peaks[1]))
	return nil
}

// peakOwnMemory deploys ten changes, and returns the most anonymous memory that a node had meanwhile, in megabytes.
func (s parcelSite) peakOwnMemory(ctx context.Context) (peak float64, err error) {
	sampling, stop := context.WithCancel(ctx)
	var sampler sync.WaitGroup
	sampler.Go(func() {
		for clock.Sleep(sampling, 20*time.Millisecond) {
			for _, pid := range s.cluster.pids() {
				peak = max(peak, ownAnonymous(pid))
			}
		}
	})
	_, _, err = s.repo.deploy(ctx, s.cluster, 0)
	stop()
	sampler.Wait()
	return peak, err
}
