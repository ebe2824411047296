package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
)

// snapshotCommand makes this program run as a process that reads and writes one snapshot.
const snapshotCommand = "snapshot"

// deploymentsOfEach is the number of deployments of each environment in a history.
const deploymentsOfEach = 200

// history measures a cluster with the history of some weeks, and one with the history of years.
func history(ctx context.Context, b *bench) error {
	for _, environments := range []int{5, b.environments} {
		if err := b.lived(ctx, environments); err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) lived(ctx context.Context, environments int) error {
	name := fmt.Sprintf("history/%d-deployments", environments*deploymentsOfEach)
	s := &seed{
		environments: environments, deployments: deploymentsOfEach, versions: 4, versionBytes: 20_000,
		missing: filepath.Join(b.scratch, "no-such-repository"),
	}
	begun := time.Now()
	cluster, err := s.plant(b)
	if err != nil {
		return err
	}
	fmt.Fprintf(os.Stderr, "  made %d deployments in %s\n", s.environments*s.deployments, time.Since(begun).Round(time.Second))
	if err := snapshots(ctx, b, name, s.snapshot); err != nil {
		return err
	}
	defer cluster.stop()
	if err := cluster.startHealthy(ctx); err != nil {
		return err
	}
	whole, healthy, err := restarts(ctx, cluster, b.rounds)
	if err != nil {
		return err
	}
	var memory, peak []float64
	for _, n := range cluster.Nodes {
		memory = append(memory, rssOf(n.PID()))
		peak = append(peak, peakRSS(n.PID()))
	}
	b.add(name+"/restart/stop-to-ready", "ms", timeOfRelease(), whole...)
	b.add(name+"/restart/start-to-healthy", "ms", goal{}, healthy...)
	b.add(name+"/rss-of-each-node", "MB", goal{}, memory...)
	b.add(name+"/rss-peak-of-each-node", "MB", goal{}, peak...)
	return nil
}

// snapshotTimes has the measurements that a process made of itself.
type snapshotTimes struct {
	ReadMs, WriteMs, PeakMB, SizeMB float64
	// The CPU time can be less than the elapsed time, if the machine has other work. It can also be more, because the
	// garbage collector runs in parallel.
	ReadCPUMs, WriteCPUMs float64
}

// snapshots reads and writes the state in separate processes, so that their memory contains nothing else.
func snapshots(ctx context.Context, b *bench, name, path string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	var read, write, readCPU, writeCPU, peak, size []float64
	for range b.rounds {
		out, err := exec.CommandContext(ctx, self, snapshotCommand, path).Output()
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		var t snapshotTimes
		if err := json.Unmarshal(out, &t); err != nil {
			return err
		}
		read = append(read, t.ReadMs)
		write = append(write, t.WriteMs)
		peak = append(peak, t.PeakMB)
		size = append(size, t.SizeMB)
		readCPU = append(readCPU, t.ReadCPUMs)
		writeCPU = append(writeCPU, t.WriteCPUMs)
	}
	b.add(name+"/snapshot/write", "ms", goal{}, write...)
	b.add(name+"/snapshot/read", "ms", goal{}, read...)
	b.add(name+"/snapshot/write-cpu", "ms", goal{}, writeCPU...)
	b.add(name+"/snapshot/read-cpu", "ms", goal{}, readCPU...)
	b.add(name+"/snapshot/rss-peak", "MB", goal{}, peak...)
	b.add(name+"/snapshot/size", "MB", goal{}, size...)
	return nil
}

func runSnapshot(args []string) error {
	if len(args) != 1 {
		return errors.New("usage: snapshot FILE")
	}
	file, err := os.Open(args[0])
	if err != nil {
		return err
	}
	defer file.Close()
	var t snapshotTimes
	var state *fsm.State
	// A node also turns the garbage collector off while it restores a snapshot.
	percent := debug.SetGCPercent(-1)
	t.ReadMs, t.ReadCPUMs, err = timed(func() (err error) { state, err = fsm.ReadSnapshot(file); return err })
	if err != nil {
		return err
	}
	debug.SetGCPercent(percent)
	t.WriteMs, t.WriteCPUMs, err = timed(func() (err error) { t.SizeMB, err = writeSnapshot(args[0]+".copy", state); return err })
	if err != nil {
		return err
	}
	t.PeakMB = peakRSS(os.Getpid())
	return json.NewEncoder(os.Stdout).Encode(t)
}

// timed returns the elapsed time and the CPU time of a function, in milliseconds.
func timed(do func() error) (took, spent float64, err error) {
	before, err := cpuOf(os.Getpid())
	if err != nil {
		return 0, 0, err
	}
	begun := time.Now()
	if err := do(); err != nil {
		return 0, 0, err
	}
	took = milliseconds(time.Since(begun))
	after, err := cpuOf(os.Getpid())
	return took, milliseconds(after - before), err
}

// writeSnapshot writes a state to disk, and returns the file's size in megabytes.
func writeSnapshot(path string, state *fsm.State) (float64, error) {
	file, err := os.Create(path)
	if err != nil {
		return 0, err
	}
	buffer := bufio.NewWriter(file)
	err = errors.Join(fsm.WriteSnapshot(buffer, state), buffer.Flush(), file.Sync())
	info, problem := file.Stat()
	if err = errors.Join(err, problem, file.Close()); err != nil {
		return 0, err
	}
	return float64(info.Size()) / 1e6, nil
}

// restarts measures from the signal that stops all nodes until all are ready again, and from their start until the
// cluster has a leader and is healthy.
func restarts(ctx context.Context, cluster *running, rounds int) (stopToReady, startToHealthy []float64, err error) {
	for range rounds {
		begun := time.Now()
		cluster.stop()
		started := time.Now()
		cluster.start()
		if err := cluster.awaitReady(ctx); err != nil {
			return nil, nil, err
		}
		stopToReady = append(stopToReady, milliseconds(time.Since(begun)))
		if err := cluster.awaitHealthy(ctx); err != nil {
			return nil, nil, err
		}
		startToHealthy = append(startToHealthy, milliseconds(time.Since(started)))
	}
	return stopToReady, startToHealthy, nil
}
