package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"strconv"
	"time"

	"github.com/honua-io/honua-gitops/test/compat/released"
)

// indexed compares layers that are served from an index with 0.4.0.
func indexed(ctx context.Context, b *bench) error {
	folder, err := prepareRelease(released.Fourth)
	if err != nil {
		return err
	}
	repo, err := newRepository(filepath.Join(b.scratch, "repository"), "development")
	if err != nil {
		return err
	}
	defer repo.close()
	repo.commit("Serve the cities")
	var pair []*running
	defer func() {
		for _, cluster := range pair {
			cluster.stop()
		}
	}()
	for i, program := range []string{filepath.Join(folder, "honua"), b.program} {
		cluster, err := startCluster(ctx, program, plan{
			dir: filepath.Join(b.scratch, strconv.Itoa(i)), repository: repo.httpURL(), nodes: 1, environments: []string{"development"}, pollSeconds: neverSeconds,
		})
		if err != nil {
			return err
		}
		pair = append(pair, cluster)
		if err := errors.Join(cluster.nodes[0].awaitServed(ctx, itemsPath), grow(ctx, cluster, 200_000), cluster.nodes[0].awaitServed(ctx, itemsPath)); err != nil {
			return err
		}
	}
	for _, load := range []asking{
		{name: "pages", path: func() string { return fmt.Sprintf("%s?limit=1000&offset=%d", itemsPath, rand.IntN(50_000)) }},
		{name: "boxes", path: randomPage(itemsPath, area{20, 10, 1}, 100)},
		{name: "filters", path: func() string { return fmt.Sprintf("%s?filter=population%%3C%d", itemsPath, rand.IntN(100_000)) }},
		{name: "items", path: func() string { return fmt.Sprintf("%s/%d", itemsPath, rand.IntN(200_000)) }},
	} {
		err = errors.Join(err, b.inTurns(ctx, load.name, pair, func(host string) (int, error) {
			took, err := requestsUntil(ctx, time.Now().Add(askFor), host, load.path)
			return len(took), err
		}))
	}
	return errors.Join(err, b.inTurns(ctx, "first-tiles", pair, func(host string) (int, error) {
		const zoom, count = 3, 64
		for i := range count {
			url := fmt.Sprintf("http://%s%s/cities/tiles/WebMercatorQuad/%d/%d/%d", host, collectionsPath, zoom, i>>zoom, i%(1<<zoom))
			if status, err := get(ctx, url); err != nil || status != http.StatusOK {
				return 0, errors.Join(err, fmt.Errorf("%s: status %d", url, status))
			}
		}
		return count, nil
	}))
}

// inTurns records the time and the CPU time of a request to the second node, in times those of the first. Each turn
// begins with a restart, so that no answer comes from a cache.
func (b *bench) inTurns(ctx context.Context, name string, pair []*running, ask func(host string) (requests int, err error)) error {
	var times, cpus []float64
	for range b.rounds {
		var took, cpu [2]float64
		for i, cluster := range pair {
			n := cluster.nodes[0]
			cluster.stop()
			if err := errors.Join(cluster.start(), cluster.awaitReady(ctx), n.awaitServed(ctx, itemsPath)); err != nil {
				return err
			}
			before, _ := cpuOf(n.PID) // 0 where the system does not tell
			begun := time.Now()
			count, err := ask(n.http)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			took[i] = milliseconds(time.Since(begun)) / float64(count)
			after, _ := cpuOf(n.PID)
			cpu[i] = milliseconds(after-before) / float64(count)
		}
		times = append(times, took[1]/took[0])
		if cpu[0] > 0 {
			cpus = append(cpus, cpu[1]/cpu[0])
		}
	}
	b.add("indexed/"+name, "times", atMost(1), times...)
	if len(cpus) > 0 {
		b.add("indexed/"+name+"/cpu", "times", goal{}, cpus...)
	}
	return nil
}
