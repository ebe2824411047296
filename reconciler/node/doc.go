// Package node runs each node's control loop, which stages and activates the versions that the cluster has decided on.
//
// # One deployment
//
// The leader calls [Node.Stage]: the node stores the version on disk, checks it against its live data sources, and builds
// a catalog. When the replicated state names the version as active, [Node.Run] writes Intent to the journal, replaces the
// catalog that is served, and writes Active. The leader then calls [Node.Verify] to check that everything works. When a
// node starts, [Open] serves the journal's last version, before Raft starts.
//
// # Concurrency
//
// Run has a goroutine each for activations, for the state files and for drift. They watch the newest state, and may skip
// older ones. Requests read a catalog without a lock: one pointer is replaced, and requests that are in progress finish
// with the old catalog.
//
// # Decisions
//
//   - Applying an entry of the log has no side effects. Only this package acts on the state.
//   - Whatever a node promised, such as a staged version, is on disk before it responds. After a
//     failed write the node ends. If it only lacks a file descriptor, it retries.
//   - Anything that breaks after a deployment is drift. It is repaired or reported, and never rolled back.
package node
