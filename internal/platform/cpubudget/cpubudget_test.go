package cpubudget

import "testing"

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
		if got := plan(test.machine, test.maxProcs, test.fixed); got != test.want {
			t.Errorf("%s: %+v, want %+v", name, got, test.want)
		}
	}
}
