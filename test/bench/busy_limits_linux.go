package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The limits of a voter in deploy/kubernetes/base/statefulset.yaml: one CPU in a period of 100 ms, and 2 GiB.
const (
	podCPUQuota = "100000"
	podMemory   = "2147483648"
)

// busyLimits puts mixed load on three nodes with TLS, each in a cgroup with the limits of a pod, and then restarts them.
func busyLimits(ctx context.Context, b *bench) error {
	return b.withLiveTable(ctx, func(t testing.TB, database string) {
		const connections = 333
		s := startBusySite(t, database, harness.Options{Secure: true, Launch: podLauncher(t)})
		length := time.Duration(b.rounds) * busyRound
		var loads []func() loadResult
		for _, n := range s.Nodes {
			loads = append(loads, s.read(n, mixedLoad(), connections, 2*length))
		}
		end := time.Now().Add(2 * length)
		term := s.Term()
		clock.Sleep(ctx, busyRound)
		got := s.operate(ctx, length-busyRound, s.Nodes...)
		b.add("busy-limits/elections", "elections", never(), float64(s.Term()-term))
		b.add("busy-limits/failed-probes", "requests", never(), got.failedProbes)
		b.add("busy-limits/rollback", "ms", goal{}, got.rollbacks...)
		b.add("busy-limits/small-layer", "ms", goal{}, got.reads...)
		for _, n := range s.Nodes {
			if !n.Running() {
				t.Fatalf("%s was killed", n.ID)
			}
			b.add("busy-limits/peak-memory/"+n.ID, "MB", goal{}, peakRSS(n.PID()))
			s.commit()
			n.Stop()
			n.Start()
			s.CLI("environment", "sync", busyEnvironment).Expect(t, 0)
			n.AwaitReady()
			s.AwaitHealthy()
		}
		if time.Now().After(end) {
			t.Error("the load ended before the rolling restart: raise -n")
		}
		for i, wait := range loads {
			b.add("busy-limits/served/"+s.Nodes[i].ID, "per-s", goal{}, wait().served)
		}
		s.AwaitSettled(busyEnvironment)
		s.CheckJournals(busyEnvironment)
		b.add("busy-limits/deployed-once", "commits", goal{}, float64(len(s.CheckDeployments(busyEnvironment))))
	})
}

// podLauncher creates cgroups for three nodes, and returns a function that starts each node in its own.
func podLauncher(t testing.TB) func(*harness.Node, *exec.Cmd) *exec.Cmd {
	members := map[string][]string{}
	for i := range nodeCount {
		id := fmt.Sprint("node", i+1)
		members[id] = []string{
			newCgroup(t, id, "cpu", "cpu.cfs_quota_us", "cpu.max", podCPUQuota),
			newCgroup(t, id, "memory", "memory.limit_in_bytes", "memory.max", podMemory),
		}
	}
	return func(n *harness.Node, command *exec.Cmd) *exec.Cmd {
		const join = `echo $$ >"$1" && echo $$ >"$2" && shift 2 && exec "$@"`
		return exec.Command("sh", append([]string{"-c", join, "sh", members[n.ID][0], members[n.ID][1]}, command.Args...)...)
	}
}

// newCgroup creates a cgroup with one setting, whose file depends on the version of cgroups. It returns the file through
// which processes join. They have to exit before the test ends.
func newCgroup(t testing.TB, name, controller, fileV1, fileV2, value string) string {
	const root = "/sys/fs/cgroup"
	name = fmt.Sprintf("honua-bench-%d-%s", os.Getpid(), name)
	setting := filepath.Join(root, name, fileV2)
	if _, err := os.Stat(filepath.Join(root, "cgroup.controllers")); err != nil {
		setting = filepath.Join(root, controller, name, fileV1)
	}
	group := filepath.Dir(setting)
	t.Cleanup(func() { _ = os.Remove(group) }) // in version 2, the controllers share one folder
	if err := errors.Join(os.MkdirAll(group, 0o755), os.WriteFile(setting, []byte(value), 0o600)); err != nil {
		t.Fatal(err)
	}
	return filepath.Join(group, "cgroup.procs")
}
