package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/s3server"
)

// backups measures saving 200 MB and 2 GB of data files to a file, a pipe and S3. The S3 server runs in this process, and
// takes its CPU time from the same machine.
func backups(ctx context.Context, b *bench) error {
	r, err := newParcelRepository(ctx, b)
	if err != nil {
		return err
	}
	c, err := b.startCluster(ctx, r.clusterSpec(1))
	if err != nil {
		return err
	}
	defer c.stop()
	store := s3server.New(b.t)
	targets := []struct{ name, location string }{
		{"file", filepath.Join(b.scratch, "backup.snap")}, {"pipe", "-"}, {"s3", "s3://" + s3server.Bucket + "/backup.snap"},
	}
	if _, _, err := r.deploy(ctx, c, 0, 1); err != nil {
		return err
	}
	small := map[string]savingCost{}
	for _, target := range targets {
		small[target.name], err = b.saveBackup(ctx, c, store, target.location)
		if err != nil {
			return err
		}
	}
	for _, files := range [][]int{{0, 1, 2, 3, 4, 5, 6, 7, 8, 9}, {0, 1, 2, 3, 4, 5, 6, 7, 8}} {
		if _, _, err := r.deploy(ctx, c, files...); err != nil {
			return err
		}
	}
	growth := map[string][]float64{}
	ratios := map[string][]float64{}
	for range b.rounds {
		large := map[string]savingCost{}
		for _, target := range targets {
			cost, err := b.saveBackup(ctx, c, store, target.location)
			if err != nil {
				return err
			}
			large[target.name] = cost
			growth[target.name] = append(growth[target.name], cost.megabytes-small[target.name].megabytes)
			ratios[target.name] = append(ratios[target.name], cost.took.Seconds()/large["file"].took.Seconds())
		}
	}
	for _, target := range targets[1:] {
		b.add("backups/"+target.name+"/memory-growth", "MB", always(100), growth[target.name]...)
		b.add("backups/"+target.name+"/time-to-file", "times", atMost(1.3), ratios[target.name]...)
	}
	return nil
}

// savingCost is the cost of one backup. megabytes is the peak of the CLI, plus the most that the node grew meanwhile.
type savingCost struct {
	took      time.Duration
	megabytes float64
}

func (b *bench) saveBackup(ctx context.Context, c *running, store *s3server.Server, location string) (savingCost, error) {
	command := exec.CommandContext(ctx, b.program, "cluster", "snapshot", "save", location, "--address", c.Nodes[0].GRPC)
	command.Env = append(os.Environ(), store.Environ()...)
	var messages bytes.Buffer
	command.Stdout = io.Discard // through a pipe, because it is no file
	command.Stderr = &messages
	before := c.largestMemory()
	begun := time.Now()
	if err := command.Start(); err != nil {
		return savingCost{}, err
	}
	sampling, stop := context.WithCancel(ctx)
	var sampler sync.WaitGroup
	var cli float64
	sampler.Go(func() {
		for clock.Sleep(sampling, 10*time.Millisecond) {
			cli = max(cli, ownAnonymous(command.Process.Pid))
		}
	})
	node, err := c.peakMemory(ctx, command.Wait)
	took := time.Since(begun)
	stop()
	sampler.Wait()
	if err != nil {
		return savingCost{}, fmt.Errorf("%s: %w: %s", command, err, &messages)
	}
	return savingCost{took: took, megabytes: cli + node - before}, nil
}
