package server

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// The expected sizes are those in docs/operations/maintenance.md.
func TestNodeAndImportFitTheCgroup(t *testing.T) {
	for _, want := range []struct{ cgroup, node, child int64 }{
		{1024, 448, 512},
		{2048, 896, 1024},
		{4096, 2816, 1024},
		{8192, 6144, 1024},
	} {
		node := nodeMemory(want.cgroup<<20) >> 20
		child := importMemory(want.cgroup<<20) >> 20
		if node != want.node || child != want.child || node+child >= want.cgroup {
			t.Errorf("of %d MiB, the node gets %d and an import %d; want %d and %d", want.cgroup, node, child, want.node, want.child)
		}
	}
}

func TestKilledChildDoesNotStopTheSystemdUnit(t *testing.T) {
	unit, err := os.ReadFile("../../../../deploy/systemd/honua.service")
	if err != nil {
		t.Fatal(err)
	}
	_, service, _ := strings.Cut(string(unit), "\n[Service]\n")
	service, _, _ = strings.Cut(service, "\n[")
	if !slices.Contains(strings.Split(service, "\n"), "OOMPolicy=continue") {
		t.Error("the section [Service] lacks OOMPolicy=continue")
	}
}
