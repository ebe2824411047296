package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	"github.com/honua-io/honua-gitops/test/compat/released"
)

// fileDiffs measures `honua diff` with its most expensive output, in turns with the last release, and with ogr2ogr, which converts both
// files to GeoPackages.
func fileDiffs(ctx context.Context, b *bench) error {
	small := filepath.Join(b.scratch, "small")
	large := filepath.Join(b.scratch, "large")
	defer os.RemoveAll(b.scratch)
	if err := errors.Join(writeVersions(ctx, small, b.rows/10), writeVersions(ctx, large, b.rows)); err != nil {
		return err
	}
	return errors.Join(
		measureDiff(ctx, b, small, large, "geojson", 1.0/3), diffBesideRelease(ctx, b, small, "geojson"),
		measureDiff(ctx, b, small, large, "gpkg", 1), diffBesideRelease(ctx, b, small, "gpkg"),
	)
}

func diffBesideRelease(ctx context.Context, b *bench, dir, extension string) error {
	old := filepath.Join(dir, "old."+extension)
	next := filepath.Join(dir, "new."+extension)
	return cpuBesideRelease(ctx, b, "diff/"+extension, "diff", old, next, "-o", "html")
}

// cpuBesideRelease compares the CPU time of a command in this build with that in the last release. In a round, each runs once
// first and once last. The goal leaves a margin of a twentieth, which is the noise of one round, so it takes more rounds.
func cpuBesideRelease(ctx context.Context, b *bench, name string, args ...string) error {
	folder, err := prepareRelease(released.Newest)
	if err != nil {
		return err
	}
	programs := [2]string{b.program, filepath.Join(folder, "honua")}
	var ratios []float64
	for range 3 * b.rounds {
		var cpu [2]float64
		for _, side := range []int{0, 1, 1, 0} {
			run, err := runMetered(ctx, programs[side], args...)
			if err != nil {
				return err
			}
			cpu[side] += run.cpu
		}
		ratios = append(ratios, cpu[0]/cpu[1])
	}
	b.add(name+"/beside-"+lastRelease, "times", atMost(1.05), ratios...)
	return nil
}

func measureDiff(ctx context.Context, b *bench, small, large, extension string, limit float64) error {
	versions := func(dir string) (old, next string) {
		return filepath.Join(dir, "old."+extension), filepath.Join(dir, "new."+extension)
	}
	old, next := versions(small)
	largeOld, largeNext := versions(large)
	converted := filepath.Join(small, "converted.gpkg")
	var times, ratios, growths, peaks, sizes []float64
	for range b.rounds {
		short, shortErr := runMetered(ctx, b.program, "diff", old, next, "-o", "html")
		first, firstErr := runMetered(ctx, "ogr2ogr", converted, old)
		second, secondErr := runMetered(ctx, "ogr2ogr", converted, next)
		long, longErr := runMetered(ctx, b.program, "diff", largeOld, largeNext, "-o", "html")
		if err := errors.Join(shortErr, firstErr, secondErr, longErr); err != nil {
			return err
		}
		if want := quantity.Number(b.rows/100) + " removed"; !bytes.Contains(long.output, []byte(want)) {
			return fmt.Errorf("the page does not say %q", want)
		}
		times = append(times, short.cpu)
		ratios = append(ratios, short.cpu/(first.cpu+second.cpu))
		growths = append(growths, long.cpu/short.cpu)
		peaks = append(peaks, long.peak)
		sizes = append(sizes, float64(max(len(short.output), len(long.output)))/1e6)
	}
	name := "diff/" + extension
	b.add(name+"/cpu", "ms", goal{}, times...)
	b.add(name+"/beside-ogr2ogr", "times", atMost(limit), ratios...)
	b.add(name+"/tenfold", "times", atMost(12), growths...)
	b.add(name+"/tenfold/memory", "MB", always(400), peaks...)
	b.add(name+"/page", "MB", always(5), sizes...)
	return nil
}

// writeVersions writes two versions of some areas in both formats. Of each hundred, one is removed, one changed and one moved.
func writeVersions(ctx context.Context, folder string, count int) error {
	old := areasGeoJSON(count)
	next := make([]byte, 0, len(old))
	for n, line := range bytes.SplitAfter(old, []byte("\n")) {
		switch n % 100 {
		case 10:
			continue
		case 20:
			line = bytes.Replace(line, []byte("Street"), []byte("Avenue"), 1)
		case 30:
			line = bytes.ReplaceAll(line, []byte("[7."), []byte("[7.0"))
		}
		next = append(next, line...)
	}
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	for name, text := range map[string][]byte{"old": old, "new": next} {
		stem := filepath.Join(folder, name)
		if err := os.WriteFile(stem+".geojson", text, 0o600); err != nil {
			return err
		}
		if err := convertWithGDAL(ctx, stem+".gpkg", stem+".geojson"); err != nil {
			return err
		}
	}
	return nil
}

// meteredRun is a finished command, with its CPU time in milliseconds and its peak of anonymous memory in megabytes.
type meteredRun struct {
	cpu, peak float64
	output    []byte
}

func runMetered(ctx context.Context, program string, args ...string) (meteredRun, error) {
	return meter(exec.CommandContext(ctx, program, args...))
}

func meter(command *exec.Cmd) (result meteredRun, err error) {
	var output, complaints bytes.Buffer
	command.Stdout = &output
	command.Stderr = &complaints
	if err := command.Start(); err != nil {
		return result, err
	}
	result.peak, err = peakDuring(command.Process.Pid, command.Wait)
	result.cpu = milliseconds(command.ProcessState.UserTime() + command.ProcessState.SystemTime())
	result.output = output.Bytes()
	if err != nil {
		return result, fmt.Errorf("%.200s: %w: %.1000s%.1000s", command, err, &complaints, &output)
	}
	return result, nil
}

// peakDuring returns the most anonymous memory that a process and its descendants have while work runs, in megabytes.
func peakDuring(pid int, work func() error) (peak float64, err error) {
	done := make(chan error, 1)
	go func() { done <- work() }()
	for ticks := time.Tick(5 * time.Millisecond); ; {
		select {
		case <-ticks:
			peak = max(peak, anonymousOf(pid))
		case err := <-done:
			return max(peak, anonymousOf(pid)), err
		}
	}
}
