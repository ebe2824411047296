package cpubudget

import (
	"runtime"
	"testing"
)

func TestReadersLeaveProcessorsSpare(t *testing.T) {
	for name, test := range map[string]struct {
		machine, maxProcs int
		fixed             bool
		want              Budget
	}{
		"one CPU":                   {1, 1, false, Budget{CPUs: 1, Readers: 2, Processors: 8}},
		"a quota on a large host":   {64, 2, false, Budget{CPUs: 2, Readers: 3, Processors: 9}},
		"GOMAXPROCS below the CPUs": {64, 4, true, Budget{CPUs: 4, Readers: 3, Processors: 4}},
		"GOMAXPROCS above the CPUs": {2, 16, true, Budget{CPUs: 2, Readers: 3, Processors: 16}},
		"GOMAXPROCS of 1":           {2, 1, true, Budget{CPUs: 1, Readers: 1, Processors: 1}},
	} {
		if got := compute(test.machine, test.maxProcs, test.fixed); got != test.want {
			t.Errorf("%s: %+v, want %+v", name, got, test.want)
		}
	}
}

// I33. No other test may call Get, which keeps its first result.
func TestApplyAddsSpareProcessorsToTheRuntime(t *testing.T) {
	t.Setenv("GOMAXPROCS", "")
	before := runtime.GOMAXPROCS(1) // as on a machine with one CPU
	defer runtime.GOMAXPROCS(before)
	Apply()
	if got := runtime.GOMAXPROCS(0); got != 8 {
		t.Errorf("GOMAXPROCS is %d, want 8", got)
	}
	if got := Get().CPUs; got != 1 {
		t.Errorf("after Apply, the budget has %d CPUs, want 1", got)
	}
}
