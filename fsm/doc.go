// Package fsm is the replicated state machine. It has everything that the cluster has decided, such as environments,
// deployments, approvals and versions.
//
// # One command
//
// A command arrives as an Entry of the log, on every node in the same order. [Store.Apply] decodes it, and returns the
// first result of a request that was executed before. Otherwise it lets the command edit copies of the records (the
// type change), and publishes the next [State]. A refused command leaves only its remembered result. If a node cannot
// execute an entry, it must not skip it: the error is a [FatalError], and the node halts.
//
// # Files
//
//   - apply: executing an entry. Start with apply_commands.go, which names the function that executes each command.
//   - approval: approvals, overrides, rejections and their timeouts.
//   - audit: the hash chain of audit records.
//   - auth: tokens and browser sessions.
//   - capture: captured tables. The rules for their approval are in capture_rules.go.
//   - codec: the deterministic encoding of records.
//   - data: versions and data files, with their replication and retention.
//   - deploy: a deployment, from the poll to its verification. deploy_rules.go says which step is allowed.
//   - format: enabling a new format.
//   - format13: the flags and holds by which the formats before 14 decide about approvals. Reviews have replaced them.
//   - gate: promotion gates.
//   - health: the health of environments, faults and outages.
//   - nodes: the members of the cluster and their reports.
//   - notification: events, their targets and their delivery.
//   - pause: pausing and resuming.
//   - policy: policies, signatures and restrictions.
//   - record: the kinds of records, each with its encoding.
//   - refusal: the record of what people have refused, and how it ends.
//   - replay: rules that only the formats before the floor have. Stored logs still need them.
//   - restore: restoring a backup.
//   - review: the one rule about approvals, which compares them with the leader's review.
//   - rollback: rollbacks and their targets.
//   - settings: the shared settings, and retired environments.
//   - snapshot: reading and writing snapshots and backups.
//   - state: the State, its tables and its enumerations.
//   - text: quoting and letter case, without Go's Unicode tables.
//
// # Concurrency
//
// One goroutine applies entries. Readers need no lock, because a State never
// changes: it shares all unchanged records with the State before it. A snapshot, a
// reader and the next Apply therefore never wait for each other.
//
// # Decisions
//
//   - [Apply] is a pure function, so that every node with the same log has the same
//     state (I11). Times, ids and random values come in with the commands. The package
//     imports nothing that could differ between nodes: no time, os, net, math/rand or
//     log/slog.
//   - A time is in Unix milliseconds, and 0 means never.
//   - What a later format changes depends on the enabled format; see format.go.
//
// # States of a deployment
//
// The table transitions in state_enums.go lists the states that can follow each state. The approval timeout runs only
// in AwaitingApproval. Applying has the phases Staging, Activating, Verifying and RollingBack, and returns to Pending
// after a dry run.
//
// # Records
//
// The state records when each layer last changed, because the retained history is too short to tell. An activation
// lists a fingerprint of each layer, and those that were active already keep their time (deploy_layer_times.go).
//
// The state hash is a sum of the hashes of all records. A hash over the log would not notice that two builds apply one
// entry differently, and a hash over the whole state would take too long. An attacker can forge a sum, so the chain of
// audit records protects against tampering.
//
// If the branch returns to an earlier commit, that commit's deployment record is reused, because there is one record
// for each commit and digest (I12). That keeps a commit's earlier failures and approvals in one history.
//
// If the branch returns to the active version, waiting deployments are superseded, even approved ones. Otherwise the
// cluster would later activate a version that is no longer on the branch.
//
// You can roll back to a deployment that was itself rolled back. It is Completed again, because the record has to say
// that its version is active again.
//
// A failed poll does not count as an attempt. The alert for a stalled reconciliation has to fire when the repository
// cannot be reached, and not when it is quiet.
//
// # Terms
//
//   - operation: The work that brings one version onto the nodes: staging, activation, verification. An environment has
//     one operation at a time, for a deployment or for a rollback.
//   - participant: A voter that was available when an operation started. Nothing is activated while an available
//     participant has not staged it.
//   - catalog: The services of one environment as one node built them from a version, ready to serve.
//   - manifest, trial: A manifest has the digest of each layer of a version. A trial records when an environment served
//     which of them. A gate compares the two.
//   - activation index: The number of an activation. It is unrelated to Raft's log index.
//   - dialect: The version of the rules by which configuration files are parsed. A version is always read in the
//     dialect in which it was deployed, so that a digest never changes its meaning.
//   - poll generation: A counter that each webhook and each honua environment sync increments. A poll records the value
//     at its start, so a caller can tell which poll started after its request.
//   - mirror: A node's private clone of the repository.
//
// These five are easy to confuse:
//
//   - start: distinguishes two processes of one node. A new one starts when a process starts on a data directory.
//   - incarnation: distinguishes two data directories of one node. A new one starts when a node starts with an empty
//     data directory, or without its log.
//   - term: distinguishes two leaders. A new one starts when the voters hold an election.
//   - recovery: distinguishes two histories of one cluster. A new one starts when an operator runs honua cluster
//     recover, because a majority is lost. Nodes of the earlier history are refused until they join like new nodes.
//   - epoch: distinguishes what was decided before and after a restored backup. A new one starts when an operator runs
//     honua cluster snapshot restore.
package fsm
