// Package server runs one node. It is the only package that knows all parts of a
// node: it opens them, connects them, and stops them in order.
//
// [Serve] implements the command `honua server`, and handles logs, signals and
// systemd. It runs a [Server], which it replaces with a read-only one while the
// disk cannot be written (see supervisor.go). A Server opens the parts one after
// the other, because most of them need an earlier one. The types in adapters.go
// and view.go translate between packages that do not import each other.
//
// Some settings in a node's configuration file apply to the whole cluster. For
// these settings, the file only proposes values: the values in effect are in the
// replicated state. See settings.go.
//
// # Files on disk
//
// A node keeps these files below Cluster.DataDirectory, with mode 0600. Those that hold state have checksums.
//
//   - raft.db, snapshots/: the log and the snapshots of raft.
//   - bundles/<digest>.bundle: the files of one version of an environment, compressed.
//   - data/<SHA-256>, data-partial/: data files of the repository, and resumable downloads.
//   - index/<key>.index: data files in the form that is served. The key is a hash of the files, their options and the
//     version of the importer. Indexes are never replicated, and can be deleted.
//   - index/<key>.<hash>.column: the features of an index, sorted by one column. They are built on demand, and can be
//     deleted.
//   - editions/: GeoPackage and GeoParquet downloads of the layers that are served. They are built on demand, are
//     deleted at startup, and can be deleted at any time.
//   - audit/: audit records that the state has dropped, or will drop soon. See package auditarchive.
//   - journal.jsonl: the activations that the node performed, as one JSON object on each line: Intent before an
//     activation, Active after it, Resumed for a version that was loaded at startup, Removed for a removed environment.
//   - restrictions.json, credentials.json, default-environment.json: what a node needs to start without a leader. In
//     that order, they hold the layers that stay private whichever version is active, the token hashes and session
//     keys, and the name of the environment that is served at /ogc.
//   - standing.json: the withdrawals that the node serves, which rank it without a leader, and the cluster of its
//     journal. It is recreated if lost.
//   - captures.json: the captures that the node serves, for a start without a leader. Without it, the node serves no
//     environment that has captured tables until it has a leader.
//   - layer-times.json: when each served layer last changed, for a start without a leader. It is recreated if lost.
//   - layer-keys.json: the primary key that the cluster has recorded for each database layer without idColumn, for a
//     start without a leader. It is recreated if lost.
//   - standalone-files.json: left by 0.12.0 and earlier releases. It is not read, and can be deleted.
//   - has-restrictions: an empty marker. If it exists and restrictions.json is missing, the node answers 503 until
//     it has a leader.
//   - incarnation: a random id that distinguishes this data directory from any other that the same node has had.
//   - lineage.json: the node and the cluster to which this data directory belongs, and how many disaster recoveries
//     that cluster has been through.
//   - peers.json, starts.json: what this node last saw of every other node: its Raft term, its log index and the start
//     of its process. Nodes use these files to detect a data directory that was restored from an old copy. The files
//     are recreated if lost.
//   - origin: its own inode number and creation time, by which a node notices that its files were copied. It is
//     recreated at each start.
//   - new-cluster: an empty marker from honua node install --new-cluster. The node deletes it when it creates or joins
//     a cluster.
//   - lost-log: a marker that the Raft log was lost, with the incarnation id that the directory had then. The node
//     keeps serving the versions that it had, and bootstraps a cluster only if the marker new-cluster exists too.
//   - admission.json: the log position that a new learner must reach before it takes part in elections. The node
//     deletes the file when it gets there.
//   - removed: an empty marker of a removed node (I26).
//   - skip.json: log entries that an operator chose to skip.
//   - rejoin, quarantine: markers that make the node move its Raft log aside at the next start.
//   - before-rejoin-…/, quarantined/: Raft logs that were moved aside. A new quarantine replaces quarantined/.
//     Otherwise only an operator deletes them, although `honua data remove` empties the log entries that contain the
//     removed file.
//   - mirror/, mirrors/: the leader's clones of the repository, which can be deleted.
//
// command.proto and snapshot.proto define the contents of Raft log entries and snapshots. fsm/testdata/snapshot has a
// snapshot in each released state format.
package server
