// Package server runs one node. It is the only package that knows all parts of a
// node: it opens them, connects them, and stops them in order.
//
// [Serve] is the command `honua server`, with logs, signals and systemd. Its
// supervisor runs one [Server] at a time. A server opens the parts one after the
// other, because most of them need an earlier one. The types in adapters.go and
// view.go translate between packages that do not import each other.
//
// The settings in a node's file that belong to the whole cluster are only a
// proposal: the replicated state has the settings in force. See settings.go.
//
// # Files on disk
//
// A node keeps these files below Cluster.DataDirectory, with mode 0600. All have checksums.
//
//   - raft.db, snapshots/: the log and the snapshots of raft.
//   - bundles/<digest>.bundle: versions, compressed.
//   - data/<SHA-256>, data-partial/: data files of the repository, and resumable downloads.
//   - index/<key>.index: data files in the form that is served. The key is a hash of the files, their options and the
//     version of the importer. They are never replicated, and can be deleted.
//   - index/<key>.<hash>.column: the features of an index, sorted by one column. They are built on demand, and can be
//     deleted.
//   - editions/: the GeoPackage and GeoParquet files of the editions that are served. They are built on demand, are
//     deleted at startup, and can be deleted at any time.
//   - journal.jsonl: the activations that the node performed, as one JSON object on each line: Intent before an
//     activation, Active after it, Resumed for a version that was loaded at startup, Removed for a removed environment.
//   - restrictions.json, credentials.json, default-environment.json: what a node needs to start without a leader: the
//     layers that stay private in any version, token hashes and session keys, and the environment at /ogc.
//   - captures.json: the captures that the node serves, for a start without a leader. Without it, the node serves no
//     environment that has captured tables until it has a leader.
//   - layer-times.json: when each served layer last changed, for a start without a leader. It is recreated if lost.
//   - layer-keys.json: the primary keys that layers without idColumn keep, for a start without a leader. It is
//     recreated if lost.
//   - has-restrictions: an empty marker. It shows that restrictions.json must exist; without that file, the node
//     answers 503 until it has a leader.
//   - incarnation, lineage.json: the identity of this data directory: its node, its cluster, and the recoveries that it
//     has seen.
//   - peers.json, starts.json: the newest votes, entries and processes that this node knows of every other node. Nodes
//     use them to detect a data directory that was restored from an old copy. They are recreated if lost.
//   - new-cluster: an empty marker from honua node install --new-cluster. The node deletes it when it creates or joins
//     a cluster.
//   - lost-log: a marker with the incarnation whose Raft log was lost. The node keeps serving that incarnation's versions,
//     and bootstraps a cluster only if the marker new-cluster exists too.
//   - removed: an empty marker of a removed node (I26).
//   - skip.json: log entries that an operator chose to skip.
//   - rejoin, before-rejoin-…/, quarantine, quarantined/: logs that the node does not use any more. Only an operator
//     deletes them, but honua data remove empties the entries with the removed file.
//   - mirror/, mirrors/: the leader's clones of the repository, which can be deleted.
//
// command.proto and snapshot.proto define the commands and records. fsm/testdata/snapshot has a snapshot of each
// released format.
package server
