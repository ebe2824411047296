package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// These name the two sides of a comparison with a release.
const (
	thisBuild   = "this"
	lastRelease = released.NewestVersion
)

// noWorse is the goal of a ratio that should be 1 at most. It allows for the noise between two equal clusters.
const noWorse = 1.1

// besideRelease returns the specs of two equal sites, one with this build and one with the last release.
func (b *bench) besideRelease(layers int) ([]siteSpec, error) {
	folder, err := prepareRelease(released.Newest)
	return []siteSpec{{thisBuild, b.program, 1, layers}, {lastRelease, filepath.Join(folder, "honua"), 1, layers}}, err
}

// alternate measures two sides alternately. The first round warms them up, and does not count.
func (b *bench) alternate(measure func(side int) (float64, error)) (values [2][]float64, err error) {
	for round := range b.rounds + 1 {
		for side := range values {
			value, err := measure(side)
			if err != nil {
				return values, err
			}
			if round > 0 {
				values[side] = append(values[side], value)
			}
		}
	}
	return values, nil
}

// addRatio records the values of two sides, and the median of the first relative to that of the second.
func (b *bench) addRatio(name, unit string, sides [2]string, values [2][]float64, limit goal) {
	for i, side := range sides {
		b.add(name+"/"+side, unit, goal{}, values[i]...)
	}
	limit.ofRelease = slices.Contains(sides[:], lastRelease)
	b.add(name+"/ratio", "times", limit, median(values[0])/median(values[1]))
}

// compareCPU records the CPU time of the same edit at two sites.
func (b *bench) compareCPU(ctx context.Context, name string, sites []*site, change edit, limit goal) error {
	values, err := b.alternate(func(side int) (float64, error) {
		cost, err := sites[side].push(ctx, change, false)
		return cost.cpu, err
	})
	if err == nil {
		b.addRatio(name, "cpu-ms", [2]string{sites[0].name, sites[1].name}, values, limit)
	}
	return err
}

func costOfLayers(ctx context.Context, b *bench) error {
	specs := []siteSpec{{"1000-layers", b.program, 1, 1000}, {"100-layers", b.program, 1, 100}}
	return b.withSites(ctx, specs, func(sites []*site) error {
		if err := b.compareCPU(ctx, "cost/one-row", sites, addRow, atMost(1.7)); err != nil {
			return err
		}
		return b.compareCPU(ctx, "cost/no-input", sites, editReadme, atMost(1.5))
	})
}

// commitPause is long enough for the helper processes of the commit before to exit.
const commitPause = 2 * time.Second

func costOfCommit(ctx context.Context, b *bench) error {
	specs, err := b.besideRelease(1000)
	if err != nil {
		return err
	}
	return b.withSites(ctx, specs, func(sites []*site) error {
		var second, written [2][]float64
		first, err := b.alternate(func(side int) (float64, error) {
			clock.Sleep(ctx, commitPause)
			costs, err := sites[side].pushTwice(ctx, addRow)
			second[side] = append(second[side], costs[1].cpu)
			written[side] = append(written[side], costs[0].written)
			return costs[0].cpu, err
		})
		if err != nil {
			return err
		}
		sides := [2]string{thisBuild, lastRelease}
		limit := atMost(noWorse)
		b.addRatio("cost/after-a-pause", "cpu-ms", sides, first, limit)
		b.addRatio("cost/second-commit", "cpu-ms", sides, [2][]float64{second[0][1:], second[1][1:]}, limit)
		b.addRatio("cost/written", "MB", sides, written, goal{})
		return b.compareCPU(ctx, "cost/above-64-KiB", sites, addRowToLargeFile, limit)
	})
}

func costOfEnvironments(ctx context.Context, b *bench) error {
	limit := atMost(1.3).missedBecause("every node records the new head in the state file of each environment")
	specs := []siteSpec{{"30-environments", b.program, 30, 10}, {"3-environments", b.program, 3, 10}}
	return b.withSites(ctx, specs, func(sites []*site) error {
		return b.compareCPU(ctx, "cost/one-environment", sites, addRow, limit)
	})
}

func costOfFormats(ctx context.Context, b *bench) error {
	specs := []siteSpec{{"CSV", b.program, 1, 1}, {"GeoJSON", b.program, 1, 1}}
	return b.withSites(ctx, specs, func(sites []*site) error {
		return b.compareCPU(ctx, "cost/50-new-layers", sites, addFiftyLayers, atMost(2))
	})
}

func costOfWebhook(ctx context.Context, b *bench) error {
	specs, err := b.besideRelease(1)
	if err != nil {
		return err
	}
	return b.withSites(ctx, specs, func(sites []*site) error {
		values, err := b.alternate(func(side int) (float64, error) {
			cost, err := sites[side].push(ctx, addRow, true)
			return cost.latency, err
		})
		if err == nil {
			b.addRatio("cost/webhook-to-served", "ms", [2]string{thisBuild, lastRelease}, values, atMost(noWorse))
		}
		return err
	})
}

func costOfIdling(ctx context.Context, b *bench) error {
	for _, layers := range []int{1, 100} {
		if err := b.idleBesideRelease(ctx, layers); err != nil {
			return err
		}
	}
	return nil
}

// idleBesideRelease measures both clusters at the same time, after a few commits have filled their caches.
func (b *bench) idleBesideRelease(ctx context.Context, layers int) error {
	const period = 10 * time.Second // of the search for drift
	specs, err := b.besideRelease(layers)
	if err != nil {
		return err
	}
	return b.withSites(ctx, specs, func(sites []*site) error {
		for i := range 3 * len(sites) {
			if _, err := sites[i%len(sites)].push(ctx, addRow, false); err != nil {
				return err
			}
		}
		var cpu, memory [2][]float64
		for range b.rounds {
			spent, err := cpuDuring(ctx, period, sites[0].cluster.pids(), sites[1].cluster.pids())
			if err != nil {
				return err
			}
			for side, s := range sites {
				resident := 0.0
				for _, pid := range s.cluster.pids() {
					resident += rssOf(pid)
				}
				memory[side] = append(memory[side], resident/nodeCount)
				cpu[side] = append(cpu[side], 100*sum(spent[side]).Seconds()/period.Seconds())
			}
		}
		name := fmt.Sprintf("cost/idle/%d-layers", layers)
		b.addRatio(name+"/cpu", "%", [2]string{thisBuild, lastRelease}, cpu, atMost(noWorse))
		b.addRatio(name+"/memory", "MB", [2]string{thisBuild, lastRelease}, memory, atMost(noWorse))
		return nil
	})
}

// costOfPlan times `honua plan` in a clone whose working tree has one more row.
func costOfPlan(ctx context.Context, b *bench) error {
	specs, err := b.besideRelease(1000)
	if err != nil {
		return err
	}
	repo, err := newLayerRepository(b.t, []string{"development"}, specs[0].layers)
	if err != nil {
		return err
	}
	clone := filepath.Join(b.scratch, "clone")
	gitserver.Git(b.t, b.scratch, "clone", "--quiet", repo.fileURL(), clone)
	const changed = "environments/development/data/layer0.csv"
	repo.putLayer("development", "layer0", "CSV", smallRows+1)
	if err := os.WriteFile(filepath.Join(clone, changed), []byte(repo.files[changed]), 0o600); err != nil {
		return err
	}
	values, err := b.alternate(func(side int) (float64, error) {
		begun := time.Now()
		if output, err := exec.CommandContext(ctx, specs[side].program, "plan", clone).CombinedOutput(); err != nil {
			return 0, fmt.Errorf("honua plan: %w\n%s", err, output)
		}
		return milliseconds(time.Since(begun)), nil
	})
	if err == nil {
		b.addRatio("cost/plan", "ms", [2]string{thisBuild, lastRelease}, values, atMost(noWorse))
	}
	return err
}
