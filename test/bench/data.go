package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// dataFiles files of dataBytes each lie beside the configuration.
	dataFiles = 4
	dataBytes = 12_500_000
	// titles is how many commits change a title beside them.
	titles = 100
	// quietFor is how long decisions are measured without an upload.
	quietFor = 5 * time.Second
	// decided is an environment without files. It is paused and resumed.
	decided = "decided"
)

// data measures what data files in the repository cost: how long a decision takes while one is stored, and how much 100
// commits that leave them alone add to the log.
func data(ctx context.Context, b *bench) error {
	repo, err := newRepository(b.t, "development")
	if err != nil {
		return err
	}
	cluster, err := b.startCluster(ctx, clusterSpec{
		repository: repo.httpURL(), environments: []string{"development", decided}, pollSeconds: neverSeconds,
	})
	if err != nil {
		return err
	}
	defer cluster.stop()
	d := &deploying{cluster, repo}
	all, err := cluster.client(0)
	if err != nil {
		return err
	}
	defer all.Close()
	random := rand.New(rand.NewPCG(1, 0))
	d.repo.readData()
	for i := range dataFiles {
		d.repo.writeData(random, i)
	}
	if err := d.changed(ctx, all, "Add the data"); err != nil {
		return err
	}
	if err := decideDuringUploads(ctx, b, d, all, random); err != nil {
		return err
	}
	status, err := all.Cluster().GetStatus(ctx, &pb.GetStatusRequest{})
	if err != nil {
		return err
	}
	for i := range titles {
		d.repo.setTitle(fmt.Sprintf("Cities %d", i))
		if err := d.changed(ctx, all, fmt.Sprintf("Title %d", i)); err != nil {
			return err
		}
	}
	d.cluster.stop()
	grown, err := logBytes(filepath.Join(clusterDirectory(d.cluster.Nodes[0]), "raft.db"), status.GetAppliedIndex())
	if err != nil {
		return err
	}
	b.add("data/log-of-100-titles-beside-50-MB", "MB", atMost(2), float64(grown)/1e6)
	return nil
}

// decideDuringUploads compares decisions during the upload of a new version of one file with those before it.
func decideDuringUploads(ctx context.Context, b *bench, d *deploying, all *client.Client, random *rand.Rand) error {
	var ratios, slowest []float64
	for round := range b.rounds {
		quiet, cancel := context.WithTimeout(ctx, quietFor)
		before, err := decisions(quiet, ctx, all)
		cancel()
		if err != nil {
			return err
		}
		d.repo.writeData(random, 0)
		uploading, done := context.WithCancel(ctx)
		outcome := make(chan error, 1)
		go func() {
			defer done()
			outcome <- d.changed(ctx, all, fmt.Sprintf("New data %d", round))
		}()
		during, err := decisions(uploading, ctx, all)
		if err = errors.Join(err, <-outcome); err != nil {
			return err
		}
		ratios = append(ratios, summarise(during).Median/summarise(before).Median)
		slowest = append(slowest, summarise(during).P99)
	}
	b.add("data/decision-during-an-upload", "times", atMost(2), ratios...)
	b.add("data/decision-during-an-upload/p99", "ms", goal{}, slowest...)
	return nil
}

// decisions pauses and resumes an environment until the first context ends, and returns the latencies in milliseconds.
func decisions(until, ctx context.Context, all *client.Client) (took []float64, err error) {
	for n := 0; until.Err() == nil; n++ {
		begun := time.Now()
		if err := write(ctx, all, decided, n); err != nil {
			return nil, err
		}
		took = append(took, milliseconds(time.Since(begun)))
	}
	return took, nil
}

// changed commits what was written, and waits until it is deployed.
func (d *deploying) changed(ctx context.Context, all *client.Client, message string) error {
	d.repo.commit(message)
	return synced(ctx, all, message, 5*time.Millisecond)
}

// synced asks for a poll, and looks at intervals until the commit with a message is deployed.
func synced(ctx context.Context, all *client.Client, message string, interval time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, 2*readyWithin)
	defer cancel()
	if _, err := all.Environments().SyncEnvironment(ctx, &pb.SyncEnvironmentRequest{Environment: "development"}); err != nil {
		return err
	}
	for {
		answer, err := all.Environments().GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: "development"})
		if err != nil {
			return err
		}
		e := answer.GetEnvironment()
		if strings.TrimSpace(e.GetCurrentDeployment().GetMessage()) == message && e.GetCurrentDeployment().GetState() == pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED {
			return nil
		}
		if failure := e.GetCurrentDeployment().GetErrorMessage() + e.GetPollError(); failure != "" {
			return fmt.Errorf("%s: %s", message, failure)
		}
		if !clock.Sleep(ctx, interval) {
			return fmt.Errorf("%s: %v: %w", message, e.GetCurrentDeployment().GetErrorMessage(), ctx.Err())
		}
	}
}

// readData adds a data source for each data file.
func (r *repository) readData() {
	sources := []string{`{"id": "files", "type": "GeoJSON", "connectionString": "cities.geojson"}`}
	for i := range dataFiles {
		sources = append(sources, fmt.Sprintf(`{"id": "data%d", "type": "GeoJSON", "path": "data/%d.geojson"}`, i, i))
	}
	r.files["environments/development/datasources.json"] = `{"datasources": [` + strings.Join(sources, ",\n") + "]}\n"
}

// writeData writes a new version of a data file.
func (r *repository) writeData(random *rand.Rand, i int) {
	var text strings.Builder
	text.WriteString(`{"type":"FeatureCollection","features":[` + "\n")
	for id := 0; text.Len() < dataBytes; id++ {
		if id > 0 {
			text.WriteString(",\n")
		}
		fmt.Fprintf(&text, `{"type":"Feature","id":%d,"properties":{"name":"Place %d","population":%d},"geometry":{"type":"Point","coordinates":[%.6f,%.6f]}}`,
			id, id, random.IntN(1_000_000), random.Float64()*360-180, random.Float64()*180-90)
	}
	text.WriteString("\n]}\n")
	r.files[fmt.Sprintf("environments/development/data/%d.geojson", i)] = text.String()
}

// setTitle changes the title of the service.
func (r *repository) setTitle(title string) {
	const path = "environments/development/metadata.json"
	r.files[path] = regexp.MustCompile(`"title": *"[^"]*"`).ReplaceAllString(r.files[path], fmt.Sprintf(`"title": %q`, title))
}

// logBytes returns the size of the entries after an index.
func logBytes(path string, after uint64) (bytes int, err error) {
	store, err := raftboltdb.New(raftboltdb.Options{
		Path: path, BoltOptions: &bbolt.Options{ReadOnly: true, Timeout: time.Second}, MsgpackUseNewTimeFormat: true,
	})
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	first, err := store.FirstIndex()
	if err != nil {
		return 0, err
	}
	last, err := store.LastIndex()
	if err != nil {
		return 0, err
	}
	if first > after {
		return 0, fmt.Errorf("the log begins with entry %d, after entry %d", first, after)
	}
	for index := after + 1; index <= last; index++ {
		var entry raft.Log
		if err := store.GetLog(index, &entry); err != nil {
			return 0, err
		}
		bytes += len(entry.Data)
	}
	return bytes, nil
}
