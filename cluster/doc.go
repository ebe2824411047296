// Package cluster makes a node a member of the raft group: it replicates commands,
// answers linearizable reads, and keeps the configuration of the group up to date.
//
// # One command
//
// [Node.Propose] can be called on any node. A node that does not lead sends the command to
// the leader. The leader first tries it on its own state, and passes it to raft. When a
// majority has the entry on disk, every node applies it to its state machine
// (the type adapter), and Propose returns the result. If the leader is lost meanwhile, the
// outcome is unknown, and a repetition with the same request id finds it out.
//
// # One node
//
// [Open] reads the data directory. [Node.RegisterPeerService] makes the node answer the others,
// and [Node.Run] takes part until its context ends. Before the raft port opens, the node asks
// the others whether its disk is an older copy, and whether it runs elsewhere. Gossip finds the
// other nodes; only raft's configuration decides who is a member.
//
// # Concurrency
//
// Raft applies entries in one goroutine. Readers use [Node.Store] without a lock. One
// admission at a time changes the configuration of the group. Everything that only the leader
// does runs in a [LeaderTask], which ends before that of the next term begins.
//
// # Decisions
//
//   - A node is known by its id, its data directory (incarnation) and its process (start), and never
//     by its address. Each connection begins with a greeting that names them; see greeting.go.
//   - A read counts only the responses of voters (internal/quorum), and a leader whose process has exited
//     is replaced without waiting for a timeout (internal/failover).
//   - After a failed write the process ends, because the content of the disk is unknown.
//   - No other package imports raft, raft-boltdb or memberlist. The files on disk are in
//     internal/storage, and gossip is in internal/gossip.
package cluster
