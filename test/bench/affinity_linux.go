package main

import (
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// dedicateCPU moves a process to one CPU, and keeps this process off that CPU until the test ends. Children that either
// of them starts afterwards inherit their parent's CPUs.
func dedicateCPU(t testing.TB, pid int) {
	var allowed unix.CPUSet
	if err := unix.SchedGetaffinity(0, &allowed); err != nil {
		t.Fatal(err)
	}
	var cpus []string
	for cpu := 0; len(cpus) < allowed.Count(); cpu++ {
		if allowed.IsSet(cpu) {
			cpus = append(cpus, strconv.Itoa(cpu))
		}
	}
	if len(cpus) < 2 {
		t.Fatal("this measurement needs at least two CPUs")
	}
	last := len(cpus) - 1
	t.Cleanup(func() { setAffinity(t, os.Getpid(), cpus) })
	setAffinity(t, os.Getpid(), cpus[:last])
	setAffinity(t, pid, cpus[last:])
}

// setAffinity uses taskset, because the system call moves only one thread.
func setAffinity(t testing.TB, pid int, cpus []string) {
	command := exec.Command("taskset", "--all-tasks", "--pid", "--cpu-list", strings.Join(cpus, ","), strconv.Itoa(pid))
	if output, err := command.CombinedOutput(); err != nil {
		t.Fatalf("taskset: %v\n%s", err, output)
	}
}
