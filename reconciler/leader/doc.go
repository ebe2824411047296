// Package leader runs the leader's control loop, which polls Git, plans deployments and drives them to completion.
//
// # One reconciliation
//
// [Leader.Lead] runs for one term. Its loop collects what has happened: a new state, a poll of a branch, or a node's
// response or status. A [Decider] turns this into the [Inputs] of [Decide], which returns [Decisions]: commands to propose,
// nodes to call, versions to upload, branches to read again. Lead executes each of them in a goroutine of its own, whose
// result comes back to the loop.
//
// # Concurrency
//
// The decider belongs to the goroutine of the loop. A [BranchWatcher] and its [Pipelines]
// belong to that of their branch's poller. None of them has a timer, a network or a
// goroutine, so that the simulator runs the same code on simulated time.
//
// # Decisions
//
//   - Everything that matters is in the replicated state. The next leader begins with
//     nothing else, and continues.
//   - Decide is a pure function. It is level-triggered: it reads the current state, not the changes.
//   - Every command names the term and the sequence of the environment on which it is based.
//     The state machine refuses it if they are out of date (I10).
//
// # Pipelines
//
// Each environment has its own pipeline on the leader (reconciler/leader/pipelines.go). A poll fetches only commits,
// configuration and small files. Downloads, imports and comparisons run in the background, and the poll is recorded for
// each environment when its own work is done. An environment behind a gate is recorded after the gate's source, because
// the gate compares the two.
//
// Obsolete work is cancelled when no active, staging or newer version needs its files. After three cancellations in a
// row, the environment finishes its current commit, together with the environments joined to it by a gate. Otherwise a
// branch that moves faster than its imports would never deploy. A commit that leaves the branch or loses its tag is
// never finished (I21).
//
// Small work finishes on a busy branch. If new heads overtake it twice within a minute, a poll records the head, checks
// the ancestry (I21), and waits up to five seconds before it reads on. A commit that the next one corrects can
// therefore go live briefly.
//
// # Slow and rejoined voters
//
// A voter that is still transferring or importing at the deadline is skipped if a majority has staged, and delays no
// further deployment until it has caught up. If too few participants remain for a majority, the leader also stages on
// voters that have rejoined; they cannot reject the version. Read replicas stage too, but cannot reject it.
//
// # The policy of a rollback
//
// The state machine cannot read windows, so the leader combines the two policies (internal/change/policy/stricter.go). The
// activation carries the result with both digests, and is refused if either policy has changed since (I24).
package leader
