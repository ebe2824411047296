// Package failover starts an election as soon as the leader's process has exited, instead of after two heartbeat
// timeouts.
//
// When a process exits, its kernel closes its connections and refuses new ones. A voter considers the leader lost when it
// sees both: no connection from the leader's process is left, and the leader's port refuses or another process answers
// there. Then:
//
//  1. It asks the other voters to confirm the loss for this term. Each one answers from its own observation, with the
//     end of its log. Without a majority nothing happens, so one broken link causes no election.
//  2. The voter with the most complete log among those that confirmed asks them for their endorsement. A voter endorses
//     one candidate per term, whose log is at least as complete as its own. So there is no split vote.
//  3. With a majority of endorsements it hands raft a TimeoutNow request, which starts an election without a pre-vote.
//
// The election itself is raft's, and so is its safety (I15). This package only decides when it starts. If a step fails,
// or if the leader's host vanishes without closing its connections, raft's timeouts apply.
package failover
