package main

import (
	"context"
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// reason is a text of 1 KB for administrative changes.
var reason = string(make1K())

func make1K() []byte {
	text := make([]byte, 1024)
	for i := range text {
		text[i] = "a routine change, announced and agreed upon; "[i%45]
	}
	return text
}

// sampleEvery is the time between two samples of memory.
const sampleEvery = 50 * time.Millisecond

// size describes a cluster and its number of layers.
type size struct {
	transport     string
	nodes, layers int
}

func (s size) String() string {
	name := fmt.Sprintf("%d-layers/%s", s.layers, s.transport)
	if s.layers == 1 {
		name = "1-layer/" + s.transport
	}
	if s.nodes != nodeCount {
		name += fmt.Sprintf("/%d-nodes", s.nodes)
	}
	return name
}

// deploy measures how long it takes from a sync until every node serves a commit that adds a layer.
func deploy(ctx context.Context, b *bench) error {
	for _, s := range []size{{"file", 3, 1}, {"http", 3, 1}, {"http", 3, 100}, {"http", 5, 1}, {"http", 5, 100}} {
		err := b.deployed(ctx, "deploy", s, func(ctx context.Context, d *deploying, round int) (time.Duration, error) {
			return d.round(ctx, s.layers-1, fmt.Sprintf("added-%d", round))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// deployed measures rounds on a cluster of this size. The first round does not count, because it adds all the layers.
func (b *bench) deployed(ctx context.Context, what string, s size, once func(context.Context, *deploying, int) (time.Duration, error)) error {
	d, err := newDeploying(ctx, b, s)
	if err != nil {
		return err
	}
	defer d.cluster.stop()
	var times []float64
	for round := range b.rounds + 1 {
		took, err := once(ctx, d, round)
		if err != nil {
			return err
		}
		if round > 0 {
			times = append(times, milliseconds(took))
		}
	}
	b.add(what+"/"+s.String(), "ms", timeOfRelease(), times...)
	return nil
}

// deployLarge measures commits to a catalog of 10,000 layers, and the memory that they need.
func deployLarge(ctx context.Context, b *bench) error {
	const layers = 10_000
	specs, err := b.besideRelease(layers)
	if err != nil {
		return err
	}
	var sides [2]*deploying
	for i, spec := range specs {
		d, err := newDeploying(ctx, b.withProgram(spec.program), size{transport: "http", nodes: nodeCount, layers: layers})
		if err != nil {
			return err
		}
		defer d.cluster.stop() //nolint:revive // both clusters run until the measurement ends
		sides[i] = d
	}
	watching, stop := context.WithCancel(ctx)
	defer stop()
	peaks := make(chan []float64, 1)
	go func() { peaks <- sides[0].cluster.peaks(watching) }()
	var first [2][]float64
	times, err := b.alternate(func(side int) (float64, error) {
		round := len(sides[side].repo.added) // the first adds all layers, and each of the others adds one
		took, err := sides[side].round(ctx, layers-1, fmt.Sprintf("added-%d", round))
		if round == 0 {
			first[side] = []float64{milliseconds(took)}
		}
		return milliseconds(took), err
	})
	if err != nil {
		return err
	}
	stop()
	b.addRatio("deploy/10000-layers/first", "ms", [2]string{thisBuild, lastRelease}, first, atMost(maxRegression))
	b.addRatio("deploy/10000-layers/one-changed", "ms", [2]string{thisBuild, lastRelease}, times, atMost(noWorse))
	b.add("deploy/10000-layers/rss-peak-of-each-node", "MB", always(300), <-peaks...)
	return nil
}

// deploying is a cluster with its repository.
type deploying struct {
	cluster *running
	repo    *repository
}

func newDeploying(ctx context.Context, b *bench, s size) (*deploying, error) {
	repo, err := newRepository(b.t, "development")
	if err != nil {
		return nil, err
	}
	url := repo.fileURL()
	if s.transport == "http" {
		url = repo.httpURL()
	}
	cluster, err := b.startCluster(ctx, clusterSpec{
		repository: url, environments: []string{"development"}, pollSeconds: neverSeconds,
		webhookSecret: hookSecret, nodes: s.nodes,
	})
	if err != nil {
		return nil, err
	}
	return &deploying{cluster, repo}, nil
}

// round commits a new layer and requests a sync. It measures from the request until every node serves the layer.
func (d *deploying) round(ctx context.Context, layers int, added string) (time.Duration, error) {
	return d.triggered(ctx, layers, added, func(all *client.Client) error {
		_, err := all.Environments().SyncEnvironment(ctx, &pb.SyncEnvironmentRequest{Environment: "development"})
		return err
	})
}

// triggered does the same as round, but calls trigger in place of a sync.
func (d *deploying) triggered(ctx context.Context, layers int, added string, trigger func(*client.Client) error) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	all, err := d.cluster.client(0)
	if err != nil {
		return 0, err
	}
	defer all.Close()
	d.repo.addLayer(layers, added)
	// The connection is opened before the measurement, because a client that is in use has one.
	if _, err := all.Cluster().GetStatus(ctx, &pb.GetStatusRequest{}); err != nil {
		return 0, err
	}
	clock.Sleep(ctx, 500*time.Millisecond)
	begun := time.Now()
	if err := trigger(all); err != nil {
		return 0, err
	}
	if err := d.cluster.awaitServed(ctx, "/ogc/collections/"+added); err != nil {
		return 0, err
	}
	took := time.Since(begun)
	return took, d.cluster.awaitCompleted(ctx)
}

// peaks returns the largest memory of every node and its children until the context ends.
func (c *running) peaks(ctx context.Context) []float64 {
	peak := make([]float64, len(c.Nodes))
	for {
		for i, n := range c.Nodes {
			peak[i] = max(peak[i], rssOf(n.PID()))
		}
		if !clock.Sleep(ctx, sampleEvery) {
			return peak
		}
	}
}
