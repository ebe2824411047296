// Package sim runs a whole cluster in one goroutine. The product's own code runs
// on every node: the state machine, the leader half (Decider, Decide and
// BranchWatcher), and the node half with its journal and its store of versions.
// What surrounds it is a model: the log, clocks, disks that lose what was not
// synced, the network, the repository and callers.
//
// A run is a queue of events (queue.go), and each event may schedule others. One
// seed decides everything that happens (chance.go), so the same seed repeats a
// failure.
//
// After every step the promises of the design are checked (book.go). At the end
// all faults are healed, and the cluster has to come to rest in step with its
// repository (settle.go, verdict.go). A failure is reported with its seed and
// with the few harms that are needed to cause it (shrink.go).
package sim
