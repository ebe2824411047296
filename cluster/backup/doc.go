// Package backup takes scheduled backups of the replicated state.
//
// Every node with a directory does this independently, from its own copy of the state, so that backups do not depend on
// who leads. A node saves a backup when the newest one in the directory is older than the interval. Nodes that share a
// directory lock it, and so make one backup together in each interval.
//
// Backups often share a disk with Raft's log, so they never use its reserve. When
// space runs short the oldest are deleted, but never the newest two.
//
// # Disk space
//
// Backups never use the space reserved for Raft, which is 256 MiB, or a tenth of a small disk. They also try to leave a
// margin of the same size on top of that reserve. On the disk that holds the data directory, the margin is at least
// three times the size of the active data files. To preserve the margin, a node deletes its oldest backups, but never
// the latest two, and honua status reports how many remain. honua config check warns if the disk could not hold Keep
// backups of MaxDataBytes each.
package backup
