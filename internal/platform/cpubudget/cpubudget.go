// Package cpubudget divides Go's processors between readers and control work (I33).
//
// Go has no priorities. While readers occupy every processor, a Raft heartbeat waits in the same run queue as they do. A
// node therefore runs with more processors than its readers can occupy. Control work then gets a thread at once, and the
// kernel prefers that thread, because it has been sleeping.
package cpubudget

import (
	"os"
	"runtime"
	"sync"
)

const (
	// ExtraSlots is how many queries may run beyond Budget.Readers, so that one busy client or layer blocks no other.
	ExtraSlots = 2
	// Builds is how many downloads may be built at once.
	Builds = 2
	// spare is the number of processors that neither queries nor builds can occupy.
	spare = 2
)

// Budget is how a node uses its CPUs.
type Budget struct {
	// CPUs is the number of CPUs that the process can use, within the quota of its container.
	CPUs int
	// Readers is the number of requests that keeps those CPUs busy.
	Readers int
	// Processors is the value for GOMAXPROCS.
	Processors int
}

// Get returns the budget of this process. It is computed once, before Apply changes GOMAXPROCS.
var Get = sync.OnceValue(func() Budget {
	return compute(runtime.NumCPU(), runtime.GOMAXPROCS(0), os.Getenv("GOMAXPROCS") != "")
})

// Apply sets GOMAXPROCS for a node.
func Apply() { runtime.GOMAXPROCS(Get().Processors) }

// compute computes a budget. Unless the operator has fixed it, maxProcs is Go's default, which follows the container's quota.
func compute(machineCPUs, maxProcs int, fixed bool) Budget {
	cpus := min(machineCPUs, maxProcs)
	readers := cpus + 1 // or a CPU would be idle whenever one request hands its slot to the next
	if fixed {
		return Budget{CPUs: cpus, Readers: max(1, min(readers, maxProcs-1)), Processors: maxProcs}
	}
	return Budget{CPUs: cpus, Readers: readers, Processors: readers + ExtraSlots + Builds + spare}
}
