// Package failover starts an election as soon as a majority of the voters has lost the leader. Raft alone would take
// about two heartbeat timeouts, because each follower times out at a random moment.
//
// A voter considers the leader lost in three cases:
//
//   - The leader has exited. Its kernel has then closed all its connections, and its port refuses new ones, or another
//     process responds there.
//   - The leader is silent: it has sent nothing for Config.Silence, not counting the voter's own pauses. A silent leader
//     may be alive, so any message from it revokes the verdict, up to the last step.
//   - The leader is unreachable: its heartbeats arrive, but calls or entries fail in either direction (I34). The voters
//     decide this, because such a leader may be unable to find out who could succeed it.
//
// The voter then takes these steps:
//
//  1. It asks the other voters to confirm the loss for this term. Each one responds from its own observation, with the
//     end of its log. Without a majority nothing happens, so one broken link causes no election.
//  2. The voter with the most complete log among those that confirmed requests their endorsement. A voter endorses
//     one candidate per term, whose log is at least as complete as its own. So there is no split vote.
//  3. With a majority of endorsements it hands raft a TimeoutNow request, which starts an election without a pre-vote.
//
// The election itself is raft's, and so is its safety (I15). This package only decides when it starts. If a step fails,
// raft's timeouts apply.
package failover
