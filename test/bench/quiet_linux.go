package main

import (
	"context"
	"errors"
	"os/exec"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/faults"
)

const (
	defaultPollSeconds = 30
	// quietRound is a multiple of the intervals at which an idle node writes.
	quietRound = time.Minute
	// quietDiskMegabytes has room for the logs that etcd preallocates.
	quietDiskMegabytes = 2048
)

// quiet measures idle clusters of this build, 0.6.0 and etcd at the same time, each with its default settings.
//
// Writes are counted on a separate block device for each cluster. write_bytes in /proc/PID/io is too inaccurate: it omits
// the file system's journal, and counts a whole page cache folio when only one of its blocks is written.
func quiet(ctx context.Context, b *bench) (err error) {
	etcd, err := exec.LookPath(etcdProgram)
	if err != nil {
		return err
	}
	disks := map[string]*faults.Disk{}
	defer func() {
		for _, disk := range disks {
			err = errors.Join(err, disk.Close())
		}
	}()
	for _, name := range []string{thisBuild, sixthRelease, etcdProgram} {
		disk, err := faults.NewDisk(b.scratch, name, quietDiskMegabytes)
		if err != nil {
			return err
		}
		disks[name] = disk
	}
	old, endOld, err := b.on(disks[sixthRelease]).smallRelease(ctx, released.Sixth, defaultPollSeconds)
	if err != nil {
		return err
	}
	defer endOld()
	cluster, end, err := b.on(disks[thisBuild]).small(ctx, defaultPollSeconds)
	if err != nil {
		return err
	}
	defer end()
	peer, err := startEtcd(ctx, etcd, disks[etcdProgram].Path)
	if err != nil {
		return err
	}
	defer peer.stop()
	clock.Sleep(ctx, quietRound*3/4) // until the first deployment has left no more to write
	return b.compareIdleWrites([2]*faults.Disk{disks[thisBuild], disks[sixthRelease]}, func() error {
		return b.compareIdleCPU(ctx, cluster.pids(), old.pids(), peer.pids())
	})
}

// on returns a copy of b with its scratch directory on disk.
func (b *bench) on(disk *faults.Disk) *bench {
	moved := *b
	moved.scratch = disk.Path
	return &moved
}

func (b *bench) compareIdleCPU(ctx context.Context, own, old, etcd []int) error {
	var cpu [3][]float64
	for range b.rounds {
		spent, err := cpuDuring(ctx, quietRound, own, etcd, old)
		if err != nil {
			return err
		}
		for i := range cpu {
			cpu[i] = append(cpu[i], 100*sum(spent[i]).Seconds()/quietRound.Seconds())
		}
	}
	b.add("quiet/cpu/"+sixthRelease, "%", goal{}, cpu[2]...)
	b.addRatio("quiet/cpu", "%", [2]string{thisBuild, etcdProgram}, [2][]float64{cpu[0], cpu[1]}, atMost(1.3))
	return nil
}

// compareIdleWrites records the writes to the disks of this build and 0.6.0 while idle runs.
func (b *bench) compareIdleWrites(disks [2]*faults.Disk, idle func() error) error {
	before, err := writtenTo(disks)
	if err != nil {
		return err
	}
	begun := time.Now()
	if err := idle(); err != nil {
		return err
	}
	nodeDays := nodeCount * time.Since(begun).Hours() / 24
	after, err := writtenTo(disks)
	if err != nil {
		return err
	}
	var rates [2][]float64
	for side := range rates {
		rates[side] = []float64{float64(after[side]-before[side]) / 1e6 / nodeDays}
	}
	b.addRatio("quiet/writes-of-a-node", "MB-per-day", [2]string{thisBuild, sixthRelease}, rates, atMost(0.2))
	return nil
}

// writtenTo flushes the page cache, and returns the bytes that were written to each disk.
func writtenTo(disks [2]*faults.Disk) (written [2]int64, err error) {
	syscall.Sync()
	for side, disk := range disks {
		written[side], err = disk.Written()
		if err != nil {
			return written, err
		}
	}
	return written, nil
}
