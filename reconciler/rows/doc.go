// Package rows is the leader's control loop for the rows of database layers, which change without a commit.
//
// It runs the checks of changed layers before their activation, and those of all layers at an interval. It also notices
// a layer that becomes empty, lost row-level security, and stale files. It records the primary keys and the columns that
// layers keep. Its findings never affect health or cause a rollback.
//
// The loop decides when a table is read and what the result means. It builds on these parts:
//
//   - registry.Rows runs the queries, through the drivers' registry.Profiler.
//   - Package checks judges the counts and words the failures, as it does for files.
//   - Package compare runs the same queries for plans, limited to what an unapproved commit may learn.
//   - fsm.LayerRows replicates the baselines and findings, so that a new leader neither repeats nor forgets one.
package rows
