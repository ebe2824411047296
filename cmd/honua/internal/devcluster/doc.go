// Package devcluster runs a whole cluster on one machine, for development: a
// configuration repository with an example, sample data, and nodes as separate
// processes that are started again when they die.
//
// [NewLayout] decides on folders and ports, from the flags and from the record of an
// earlier run in the same folder. [Cluster.Run] locks the folder, checks the
// ports, writes the files of the nodes, and starts a supervisor for each node.
// When all nodes are ready, it prints the addresses. The roster keeps nodes.json
// up to date, so that scripts can find the processes.
package devcluster
