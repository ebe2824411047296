// Package capture decides which tables of a version are captured, and which captures serve them (I27). It is pure. The
// leader, the nodes and the API all use it, so that deployments, rollbacks and restores follow the same rules.
//
// # The life of a capture
//
// A capture is a copy of one table's rows, stored as a data file. Three packages share the work. This one knows the
// configuration, reconciler/internal/captureloop reads the database on the leader, and fsm records every decision. Each
// rule below is a pure function that returns its reason, and has a table test.
//
//  1. A table becomes due: its interval has passed, somebody ran honua capture take, or an approved deployment has no
//     capture that serves it. The rule is nextRead in captureloop.
//  2. The leader reads the table in one transaction, and writes the rows to a file. If it has the rows of the
//     published capture, nothing more happens. If it has the same rows in a newer layout, it replaces that without approval. If a
//     scheduled read finds fewer rows, or would need approval, it counts only if the table is the same a minute later,
//     because a load may be in progress.
//  3. The leader compares the new rows with the published ones, layer by layer, as it would compare two versions of a
//     file. A change beyond a layer's limits is High (I29, package changelimit). Once a majority of the voters has the file
//     (I20), the leader proposes the capture together with that comparison and its [Scope].
//  4. The state machine judges the comparison by the policy. The capture is Failed if it does not fit its layers or fails
//     a check. Otherwise it is AwaitingApproval or Pending. The rules are approvalRules in fsm.
//  5. The capture waits while people decide and the nodes import it. A table has at most one waiting capture. It can be
//     Superseded by a newer one, or Rejected, after which the next one needs approval too.
//     If the published capture, the policy or a layer changes meanwhile, the
//     leader compares it again, and a new reason for approval discards the approvals.
//  6. One log entry makes it Published. For a capture that was taken for a deployment, that entry is the activation. Each
//     node then serves the table's layers from the file, through a [Binding].
//  7. It goes on serving later versions for as long as it fits them. The rule is [Table.Mismatch], and a [Choice] applies
//     it to a deployment, a rollback or a restore.
//  8. A newer capture replaces it, or honua capture rollback marks it RolledBack and proposes earlier rows as a new
//     capture. Its file stays for a while as a target of rollbacks, and its record for longer. The rule is keepReasons in
//     fsm. An erasure releases it as soon as it is not served, unless a later read finds the same rows (I30).
//
// A table has a record for each name under which it was captured. [Table.Identity] says what it is recognised by, and
// [Find] what a command means by a layer. Both leave the answer to fsm.State.TableHistory.
//
// The state machine cannot parse a version, so it cannot apply step 7. The command that activates a version therefore
// carries the leader's choice, and the state machine checks that the table has not changed since (I10).
package capture
