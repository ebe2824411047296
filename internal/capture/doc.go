// Package capture decides which tables of a version are captured, and which capture supplies the rows of each (I27).
// It does no I/O. The leader, the nodes and the API all use it, so that deployments, rollbacks and restores follow the
// same rules.
//
// # The life of a capture
//
// A capture is a copy of one table's rows, stored as a data file. Three packages share the work. Package capture
// interprets the layers' configuration, reconciler/captures reads the database on the leader, and the Raft
// state machine (package fsm) records every decision. Several steps below name the rule that decides them. Each such rule
// is a pure function that returns the reason for its result, and has a table-driven test.
//
//  1. A table becomes due: its interval has passed, somebody ran honua capture take, or an approved deployment needs the
//     table and has no suitable capture of it. The rule is nextRead in reconciler/captures.
//  2. The leader reads the table in one transaction, and writes the rows to a file. If the published capture has the
//     same rows, the process ends here. (But if the published file is in an older format, the new file replaces it
//     without approval.) A scheduled read may catch the table in the middle of an import. So if such a read finds fewer
//     rows, or would need approval, the leader uses the result only if the table is unchanged a minute later.
//  3. The leader compares the new rows with the published ones, layer by layer, as it would compare two versions of a
//     file. A change beyond a layer's limits has the risk High (I29, package changelimit). Once a majority of the voters
//     has the file (I20), the leader proposes the capture together with that comparison and its [Scope], which says
//     which database was read and who could see which rows and columns. Those that readers get back after a time are
//     compared with their [Baseline].
//  4. The state machine applies the policy to the comparison. The capture is Failed if it fails a check, or does not fit
//     its layers, for example because a column is missing. Otherwise it is AwaitingApproval or Pending. The rules are
//     approvalRules in fsm.
//  5. The capture waits while people decide and the nodes import it. A table has at most one waiting capture. It can be
//     Superseded by a newer one, or Rejected, after which the next one needs approval too. If the published capture,
//     the policy or a layer changes meanwhile, the leader compares the waiting capture again. If that finds a new reason
//     for approval, the approvals given so far are discarded.
//  6. One log entry makes the capture Published. If it was taken for a deployment, that entry is the deployment's
//     activation. Each node then serves the table's layers from the file, through a [Binding].
//  7. The capture also serves later versions, as long as it fits their layers. The rule is [Table.Mismatch], and a
//     [Choice] applies that rule to a deployment, a rollback or a restore.
//  8. The capture is replaced by a newer one, or honua capture rollback marks it RolledBack and proposes earlier rows as
//     a new capture. The old capture's file is retained for a while so that a rollback can use it, and its fsm.Capture is
//     kept longer. The rule is retentionReasons in fsm. After honua capture erase, the file is deleted as soon as the capture
//     is no longer served. The published capture is exempt if a read after the erasure finds the same rows, which shows
//     that the capture contains nothing that was deleted from the table (I30).
//
// A table is captured under a name of the form "datasource:table", and the replicated state has one fsm.CapturedTable
// record per name. Renaming a data source thus leaves one table with two records. fsm.State.TableHistory finds all records
// of a table from the identifiers that [Table.Identity] returns. [Find] uses TableHistory to look up the records for the
// layer that a command names.
//
// The state machine cannot parse a version, so it cannot apply step 7. The command that activates a version therefore carries
// the captures that the leader chose, and the state machine checks that the table's record has not changed since (I10).
package capture
