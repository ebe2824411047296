package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/scaffold"
)

const (
	connections  = 8
	featureCount = 20_000
	// askFor is the duration of one round of requests.
	askFor = 2 * time.Second
)

// asking is a kind of request that is repeated.
type asking struct {
	name string
	path func() string
}

// features requests features from one node over several connections, as fast as the node answers.
func features(ctx context.Context, b *bench) error {
	cluster, err := b.small(ctx, neverSeconds)
	if err != nil {
		return err
	}
	defer cluster.stop()
	if err := grow(ctx, cluster, featureCount); err != nil {
		return err
	}
	return b.ask(ctx, map[string]int{"node": cluster.Nodes[0].PID()}, cluster.Nodes[0].HTTP, []asking{
		{"features/collections", func() string { return collectionsPath }},
		{"features/items-10", randomPage(itemsPath, area{120, 60, 500}, 10)},
		{"features/items-1000", randomPage(itemsPath, area{120, 60, 500}, 1000)},
	})
}

// ask measures each kind of request: how many are answered each second, how long an answer takes, and how much CPU time
// a request costs the given processes and this one, which is the client.
func (b *bench) ask(ctx context.Context, processes map[string]int, host string, loads []asking) error {
	for _, load := range loads {
		measured, err := requests(ctx, b.rounds, processes, host, load.path)
		if err != nil {
			return fmt.Errorf("%s: %w", load.name, err)
		}
		took := summarise(measured.latencies)
		b.add(load.name+"/rate", "per-s", rateOfRelease(), measured.rates...)
		b.add(load.name+"/p50", "ms", goal{}, took.Median)
		b.add(load.name+"/p99", "ms", goal{}, took.P99)
		for _, name := range slices.Sorted(maps.Keys(measured.cpu)) {
			b.add(load.name+"/cpu-"+name, "us", goal{}, measured.cpu[name]...)
		}
	}
	return nil
}

const (
	collectionsPath = "/ogc/collections"
	itemsPath       = collectionsPath + "/cities/items"
)

// area describes random pages: a box of this many degrees anywhere in the world, and an offset below offsets.
type area struct {
	width, height float64
	offsets       int
}

// randomPage returns the paths of random pages with at most limit features.
func randomPage(items string, in area, limit int) func() string {
	return func() string {
		west := rand.Float64()*(360-in.width) - 180
		south := rand.Float64()*(180-in.height) - 90
		return fmt.Sprintf("%s?limit=%d&offset=%d&bbox=%.3f,%.3f,%.3f,%.3f",
			items, limit, rand.IntN(in.offsets), west, south, west+in.width, south+in.height)
	}
}

// grow replaces the sample data by more features, and restarts the nodes so that they read them.
func grow(ctx context.Context, cluster *running, count int) error {
	cluster.stop()
	var text strings.Builder
	text.WriteString(`{"type":"FeatureCollection","features":[`)
	for i := range count {
		if i > 0 {
			text.WriteByte(',')
		}
		fmt.Fprintf(&text, `{"type":"Feature","id":%d,"geometry":{"type":"Point","coordinates":[%.5f,%.5f]},"properties":{"name":"Settlement %d","population":%d,"country":"Country %d"}}`,
			i, rand.Float64()*360-180, rand.Float64()*180-90, i, rand.IntN(10_000_000), i%200)
	}
	text.WriteString("]}")
	if err := os.WriteFile(filepath.Join(cluster.DataDirectory(), scaffold.CitiesFile), []byte(text.String()), 0o600); err != nil {
		return err
	}
	return cluster.startHealthy(ctx)
}

// answered has the results for one kind of request.
type answered struct {
	rates, latencies []float64
	// cpu has the CPU time for one request in microseconds: for each process, a value for each round.
	cpu map[string][]float64
}

func requests(ctx context.Context, rounds int, processes map[string]int, host string, path func() string) (answered, error) {
	a := answered{cpu: map[string][]float64{}}
	for round := range rounds + 1 {
		before := spent(processes)
		begun := time.Now()
		took, err := requestsUntil(ctx, begun.Add(askFor), host, path)
		if err != nil {
			return a, err
		}
		if round == 0 {
			continue
		}
		a.rates = append(a.rates, float64(len(took))/time.Since(begun).Seconds())
		a.latencies = append(a.latencies, took...)
		for name, after := range spent(processes) {
			a.cpu[name] = append(a.cpu[name], float64((after-before[name]).Microseconds())/float64(len(took)))
		}
	}
	return a, nil
}

// spent returns the CPU time of the given processes with their children, and of this process without its children. It
// omits times that the system does not tell.
func spent(processes map[string]int) map[string]time.Duration {
	times := map[string]time.Duration{}
	if own, err := ownCPU(); err == nil {
		times["client"] = own
	}
	for name, pid := range processes {
		if cpu, err := cpuOf(pid); err == nil {
			times[name] = cpu
		}
	}
	return times
}

func requestsUntil(ctx context.Context, until time.Time, host string, path func() string) ([]float64, error) {
	var all sync.WaitGroup
	took := make([][]float64, connections)
	errs := make([]error, connections)
	for i := range connections {
		all.Go(func() { took[i], errs[i] = ask(ctx, until, host, path) })
	}
	all.Wait()
	var together []float64
	for _, t := range took {
		together = append(together, t...)
	}
	return together, errors.Join(errs...)
}

// ask repeats requests over one connection, and returns the time of each answer in milliseconds.
func ask(ctx context.Context, until time.Time, host string, path func() string) ([]float64, error) {
	connection, err := dialWire(ctx, host)
	if err != nil {
		return nil, err
	}
	defer connection.close()
	var took []float64
	for begun := time.Now(); begun.Before(until) && ctx.Err() == nil; begun = time.Now() {
		if err := connection.get(path()); err != nil {
			return took, err
		}
		took = append(took, milliseconds(time.Since(begun)))
	}
	return took, ctx.Err()
}
