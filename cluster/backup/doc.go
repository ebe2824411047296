// Package backup has the rules for saving, listing and deleting backups, which are the same in a directory and in a bucket:
//
//   - A backup appears under its name only once all of it is stored, and has passed its check.
//   - One that lacks a data file gets IncompleteSuffix, and displaces only an older incomplete one.
//   - Only a cluster's own backups are counted and deleted, and no other cluster's is replaced unless it was restored.
//
// Save applies them to a backup that a person names, and a Saver to those of a schedule.
//
// # Schedule
//
// A Saver keeps no state: a backup is due when the cluster's newest one in the store is older than the interval. Every node
// with a directory saves from its own copy of the state, so that those backups do not depend on who leads. Nodes that share
// a directory lock it, and so make one backup together in each interval. A bucket has no lock, so only the leader uploads.
//
// # Disk space
//
// Backups never use the space reserved for Raft, which is 256 MiB, or a tenth of a small disk. They also try to leave a
// margin of the same size on top of that reserve. On the disk that holds the data directory, the margin is at least
// three times the size of the active data files. To preserve the margin, a node deletes its oldest backups, but never
// the latest two, and honua status reports how many remain. honua config check warns if the disk could not hold Keep
// backups of MaxDataBytes each.
package backup
