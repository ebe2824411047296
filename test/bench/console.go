package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// consoleEnvironments is how many environments the console shows.
	consoleEnvironments = 500
	// consolePoll is the poll interval in seconds while a console is open. Each poll changes every environment a little,
	// and the console shows it.
	consolePoll = 30
	// consoleWatch is how long the cost of an open console is measured. It has two polls.
	consoleWatch = 2 * consolePoll * time.Second
	viewWithin   = 30 * time.Second
	// browserStart is how long a measurement waits after the start of Chromium, which first loads parts of its own window and
	// uses a whole core for that. People open the console in a browser that is already running.
	browserStart = 3 * time.Second
)

// console measures with Chromium how long a person waits for the first view of many environments, deployments and
// layers, and how much an open console costs its node.
func console(ctx context.Context, b *bench) error {
	return errors.Join(b.consoleOfEnvironments(ctx), b.consoleOfDeployments(ctx), b.consoleOfLayers(ctx))
}

func (b *bench) consoleOfEnvironments(ctx context.Context) error {
	var names []string
	for i := range consoleEnvironments {
		names = append(names, environmentName(i))
	}
	repo, err := newRepositoryOf(b.t, names[0], inEach(names))
	if err != nil {
		return err
	}
	cluster, err := b.startCluster(ctx, clusterSpec{repository: repo.httpURL(), environments: names, pollSeconds: consolePoll})
	if err != nil {
		return err
	}
	defer cluster.stop()
	if _, err := cluster.awaitAll(ctx, 0); err != nil {
		return err
	}
	var first, cost []float64
	for range b.rounds {
		without, err := cpuDuring(ctx, consoleWatch, cluster.pids())
		if err != nil {
			return err
		}
		took, close, err := firstView(ctx, cluster.Nodes[0], "/ui/", ".card")
		if err != nil {
			return err
		}
		with, err := cpuDuring(ctx, consoleWatch, cluster.pids())
		close()
		if err != nil {
			return err
		}
		first = append(first, took)
		cost = append(cost, 100*(with[0][0]-without[0][0]).Seconds()/consoleWatch.Seconds())
	}
	b.add("console/first-view-of-500-environments", "ms", timeOfRelease(), first...)
	b.add("console/cpu-of-an-open-console", "%", atMost(1), cost...)
	return nil
}

func (b *bench) consoleOfDeployments(ctx context.Context) error {
	s := &seed{
		environments: 5, deployments: deploymentsOfEach, versions: 4, versionBytes: 20_000,
		missing: filepath.Join(b.scratch, "no-such-repository"),
	}
	cluster, err := s.plant(b)
	if err != nil {
		return err
	}
	defer cluster.stop()
	if err := cluster.startHealthy(ctx); err != nil {
		return err
	}
	return b.firstViews(ctx, cluster.Nodes[0], map[string]page{
		"1000-deployments": {"/ui/deployments", "tbody tr"}, "one-of-5-environments-with-1000-deployments": {"/ui/environments/" + environmentName(0), ".timeline li"},
	})
}

func (b *bench) consoleOfLayers(ctx context.Context) error {
	return b.viewsOfManyLayers(ctx, map[string]page{
		"10000-layers": {"/ui/layers", ".card"}, "an-environment-with-10000-layers": {"/ui/environments/development", ".links li"},
		"one-of-10000-layers": {"/ui/layers/development/added", "tbody tr"},
	})
}

// portal measures the page load time of the data portal with 10,000 layers, in Chromium.
func portal(ctx context.Context, b *bench) error {
	return b.viewsOfManyLayers(ctx, map[string]page{
		"the-portal-with-10000-layers": {"/ogc/collections", ".card"},
		"a-search-in-10000-layers":     {"/ogc/collections?q=added", ".card"},
	})
}

// viewsOfManyLayers deploys 10,000 layers, and measures the first view of some pages.
func (b *bench) viewsOfManyLayers(ctx context.Context, pages map[string]page) error {
	d, err := newDeploying(ctx, b, size{transport: "http", nodes: nodeCount, layers: 10_000})
	if err != nil {
		return err
	}
	defer d.cluster.stop()
	if _, err := d.round(ctx, 9999, "added"); err != nil {
		return err
	}
	return b.firstViews(ctx, d.cluster.Nodes[0], pages)
}

// firstViews measures the first view of some pages.
func (b *bench) firstViews(ctx context.Context, n *harness.Node, pages map[string]page) error {
	for _, name := range slices.Sorted(maps.Keys(pages)) {
		var times []float64
		for range b.rounds {
			took, close, err := firstView(ctx, n, pages[name].path, pages[name].shown)
			if err != nil {
				return err
			}
			close()
			times = append(times, took)
		}
		b.add("console/first-view-of-"+name, "ms", timeOfRelease(), times...)
	}
	return nil
}

// page is a page of the console, and a selector of what is shown there once the data are there.
type page struct{ path, shown string }

// firstView starts a browser with an empty cache, waits until it is ready, and opens a page. It returns the time from the request
// until an element matches the selector shown, in milliseconds. The page stays open until close is called.
func firstView(ctx context.Context, n *harness.Node, path, shown string) (took float64, close func(), err error) {
	browser, end := chromedp.NewExecAllocator(ctx, append(chromedp.DefaultExecAllocatorOptions[:], chromedp.NoSandbox, chromedp.DisableGPU,
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.*, EXCLUDE localhost"), chromedp.Flag("no-proxy-server", true))...)
	tab, closeTab := chromedp.NewContext(browser)
	close = func() { closeTab(); end() }
	if err = chromedp.Do(tab, chromedp.Navigate("about:blank")); err == nil {
		harness.Pause(ctx, browserStart)
		err = chromedp.Do(tab, chromedp.Navigate("http://"+n.HTTP+path))
	}
	if err == nil {
		took, err = chromedp.Run(tab, chromedp.Poll[float64](fmt.Sprintf("document.querySelector(%q) && performance.now()", "main "+shown), chromedp.WithPollingTimeout(viewWithin)))
	}
	if err != nil {
		close()
		return 0, nil, fmt.Errorf("%s: %w", path, err)
	}
	return took, close, nil
}
