package server

import "github.com/honua-io/honua-gitops/internal/dataset"

// importMemory returns the memory limit of an import in a cgroup of the given size. Imports are the largest children.
func importMemory(cgroup int64) int64 { return min(dataset.DefaultMemory, cgroup/2) }

// nodeMemory returns Go's soft memory limit for the node itself. Garbage must not take the memory that an import needs, so
// it leaves room for one at its limit, and a sixteenth for the kernel. In a large cgroup it leaves a quarter, for more
// children and the page cache.
func nodeMemory(cgroup int64) int64 {
	return min(cgroup/4*3, cgroup-importMemory(cgroup)-cgroup/16)
}
