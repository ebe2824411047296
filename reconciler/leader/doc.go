// Package leader runs the leader's control loop, which polls Git, plans deployments and drives them to completion.
//
// # One look
//
// [Leader.Lead] runs for one term. Its loop collects what has happened: a new
// state, a poll of a branch, an answer or the status of a node. A [Planner] turns this
// into the [Inputs] of [Plan], which returns [Decisions]: commands to propose, nodes to ask,
// contents to upload, branches to read again. Lead carries out each of them in a goroutine
// of its own, whose result comes back to the loop.
//
// # Concurrency
//
// The planner belongs to the goroutine of the loop. A [BranchWatcher] and its [Pipelines]
// belong to that of their branch's poller. None of them has a timer, a network or a
// goroutine, so that the simulator runs the same code on simulated time.
//
// # Decisions
//
//   - Everything that matters is in the replicated state. The next leader begins with
//     nothing else, and continues.
//   - Plan is a pure function. It looks at the present state, and not at what changed.
//   - Every command names the term and the sequence of the environment on which it is based.
//     The state machine refuses it if they are out of date (I10).
package leader
