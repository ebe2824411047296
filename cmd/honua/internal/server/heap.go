package server

import "runtime"

// heapReserve is memory that the garbage collector counts as in use. Nothing
// writes to it, so it takes address space only. A node with a small
// configuration uses about 15 MB. Without the reserve, the collector would run
// after every 15 MB allocated: many times a second under load, for a sixth of
// the processor's time. With it, the collector runs half as often. A higher
// GOGC would do the same, but costs a node with a long history hundreds of
// megabytes.
const heapReserve = 16 << 20

// reserveHeap allocates the reserve, and returns a function that releases it.
func reserveHeap() (release func()) {
	reserve := make([]byte, heapReserve)
	return func() { runtime.KeepAlive(reserve) }
}
