package doctor

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

const (
	fsyncSamples = 5
	pageSize     = 4096
)

// checkFsync measures the disk on which the data directory is, or will be. It measures nothing if this user cannot write
// there, as when the settings are checked on another machine.
func (d *doctor) checkFsync(ctx context.Context) {
	const key = "Cluster.DataDirectory"
	directory := nearestExisting(d.config.Cluster.DataDirectory)
	latency, err := d.disk.measureFsync(ctx, directory)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded):
		d.weak(key, "the disk of %s hangs: an fsync takes more than %s; check and repair it", directory, health.HungWrite)
	case durable.TakesNoWrites(err) && directory == d.config.Cluster.DataDirectory:
		d.weak(key, "cannot be written: %v; make room, or repair the disk", err)
	case err == nil:
		d.fsync = &Fsync{Directory: directory, Milliseconds: float64(latency.Microseconds()) / 1000}
		for _, finding := range (health.Disk{Fsync: latency}).Findings() {
			d.weak(key, "%s", finding)
		}
	}
}

// Fsync is the median time to write a page and sync it.
type Fsync struct {
	// Directory is the data directory, or its closest ancestor if it does not exist yet.
	Directory    string  `json:"directory"`
	Milliseconds float64 `json:"milliseconds"`
}

// measureFsync returns os.ErrDeadlineExceeded if the disk hangs. A system call cannot be cancelled, so the goroutine then
// stays until the disk answers.
func (h hostDisk) measureFsync(ctx context.Context, directory string) (time.Duration, error) {
	samples := make(chan time.Duration, fsyncSamples)
	var err error
	go func() {
		defer close(samples)
		err = syncPages(h.files, directory, samples)
	}()
	var took []time.Duration
	for {
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-time.After(health.HungWrite):
			return 0, os.ErrDeadlineExceeded
		case sample, more := <-samples:
			if more {
				took = append(took, sample)
				continue
			}
		}
		if err != nil {
			return 0, err
		}
		slices.Sort(took)
		return took[len(took)/2], nil
	}
}

func syncPages(files durable.FS, directory string, samples chan<- time.Duration) error {
	name, file, err := files.CreateTemp(directory, ".fsync.*.new")
	if err != nil {
		return err
	}
	defer func() { _ = errors.Join(file.Close(), files.Remove(name)) }() // the measurement is valid anyway
	page := make([]byte, pageSize)
	for range fsyncSamples {
		start := time.Now()
		if _, err := file.Write(page); err != nil {
			return err
		}
		if err := file.Sync(); err != nil {
			return err
		}
		samples <- time.Since(start)
	}
	return nil
}
