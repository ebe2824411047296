package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// clockTick is the unit of process times in /proc.
const clockTick = time.Second / 100

// cpuOf returns the CPU time of a process and its descendants, including those that have ended.
func cpuOf(pid int) (time.Duration, error) {
	var total time.Duration
	for _, p := range withDescendants(pid) {
		own, err := cpuTime(p)
		if err != nil && p == pid {
			return 0, err
		}
		total += own
	}
	return total, nil
}

// ownCPU returns the CPU time of this process, without its children.
func ownCPU() (time.Duration, error) {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		return 0, err
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()), nil
}

func cpuTime(pid int) (time.Duration, error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	// The second field is a name in parentheses. The state follows it, and the 16th and 17th are the times of children.
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	if len(fields) < 15 {
		return 0, fmt.Errorf("/proc/%d/stat has %d fields", pid, len(fields))
	}
	var ticks int64
	for _, field := range fields[13:15] {
		n, err := strconv.ParseInt(field, 10, 64)
		if err != nil {
			return 0, err
		}
		ticks += n
	}
	// The clock of clock_getcpuclockid(3) has the process's own time, and is far finer than a tick.
	var own unix.Timespec
	err = unix.ClockGettime(int32(^pid<<3|2), &own)
	return time.Duration(own.Nano()) + time.Duration(ticks)*clockTick, err
}

// rssOf returns the resident memory of a process and its descendants, in megabytes of 10^6 bytes.
func rssOf(pid int) float64 {
	total := 0.0
	for _, p := range withDescendants(pid) {
		total += statusField(p, "VmRSS:")
	}
	return total
}

// anonymousOf is rssOf without the page cache.
func anonymousOf(pid int) (total float64) {
	for _, p := range withDescendants(pid) {
		total += ownAnonymous(p)
	}
	return total
}

// ownAnonymous is anonymousOf without the descendants.
func ownAnonymous(pid int) float64 { return statusField(pid, "RssAnon:") }

// peakRSS returns the largest resident memory that a process had, without its descendants, in the same unit.
func peakRSS(pid int) float64 { return statusField(pid, "VmHWM:") }

// peakOfChildren returns the sum of peakRSS for the running descendants of this process.
func peakOfChildren() (total float64) {
	for _, pid := range withDescendants(os.Getpid())[1:] {
		total += peakRSS(pid)
	}
	return total
}

// writtenBy returns the megabytes that processes and their finished children have sent to the disk.
func writtenBy(pids []int) (total float64) {
	for _, pid := range pids {
		total += procField(pid, "io", "write_bytes:") / 1e6
	}
	return total
}

func statusField(pid int, name string) float64 { return procField(pid, "status", name) * 1024 / 1e6 }

func procField(pid int, file, name string) float64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	if err != nil {
		return 0
	}
	for line := range strings.Lines(string(status)) {
		rest, found := strings.CutPrefix(line, name)
		if !found {
			continue
		}
		value, err := strconv.ParseFloat(strings.TrimSuffix(strings.TrimSpace(rest), " kB"), 64)
		if err != nil {
			return 0
		}
		return value
	}
	return 0
}

// bytesRead returns how much a process has read from sockets and files.
func bytesRead(pid int) (count float64, err error) {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	if err != nil {
		return 0, err
	}
	_, err = fmt.Sscanf(string(content), "rchar: %f", &count)
	return count, err
}

func withDescendants(pid int) []int {
	all := []int{pid}
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		content, err := os.ReadFile(list)
		if err != nil {
			continue
		}
		for field := range strings.FieldsSeq(string(content)) {
			if child, err := strconv.Atoi(field); err == nil {
				all = append(all, withDescendants(child)...)
			}
		}
	}
	return all
}

// load returns the load average of the last minute.
func load() string {
	content, err := os.ReadFile("/proc/loadavg")
	if err != nil {
		return "unknown"
	}
	first, _, _ := strings.Cut(string(content), " ")
	return first
}

func processor() string {
	content, err := os.ReadFile("/proc/cpuinfo")
	if err != nil {
		return "unknown"
	}
	for line := range strings.Lines(string(content)) {
		if name, value, found := strings.Cut(line, ":"); found && strings.TrimSpace(name) == "model name" {
			return strings.TrimSpace(value)
		}
	}
	return "unknown"
}

func kernel() string {
	content, err := os.ReadFile("/proc/sys/kernel/osrelease")
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(content))
}

// dropFromPageCache makes the next use of a file read it from disk. Pages that a running process has mapped stay.
func dropFromPageCache(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := file.Sync(); err != nil { // dirty pages cannot be dropped
		return err
	}
	return unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
}
