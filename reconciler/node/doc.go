// Package node runs each node's control loop, which stages and activates the versions that the cluster has decided on.
//
// # One deployment
//
// The leader asks with [Node.Stage]: the node stores the content on disk, checks it
// against its live data sources, and builds a catalog. When the replicated state names the
// content as active, [Node.Run] writes Intent to the journal, replaces the catalog that is
// served, and writes Active. The leader then asks with [Node.Verify] whether everything works.
// When a node starts, [Open] serves what the journal has last, before raft runs.
//
// # Concurrency
//
// Run has a goroutine each for activations, for the state files and for drift. They watch the
// newest state, and may skip older ones. Requests read a catalog without a lock: one pointer
// is replaced, and requests that are under way finish with the old catalog.
//
// # Decisions
//
//   - Applying an entry of the log has no side effects. Only this package acts on the state.
//   - Whatever a node promised, such as a staged bundle, is on disk before it answers. After a
//     failed write the node ends.
//   - What breaks after a deployment is drift. It is repaired or reported, and never rolled back.
package node
