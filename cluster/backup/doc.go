// Package backup takes scheduled backups of the replicated state.
//
// Every node with a directory does this by itself, from its own copy of the
// state, so that backups do not depend on who leads. A node saves a backup when
// the newest one in the directory is older than the interval. Nodes that share
// a directory lock it, and so make one backup together in each interval.
//
// Backups often share a disk with Raft's log, so they never use its reserve. When
// space runs short the oldest are deleted, but never the newest two.
package backup
