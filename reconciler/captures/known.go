package captures

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// This file handles reads that do not create a capture, because an existing capture already has their rows.

// knownCapture returns an existing capture that already has the rows just read, such as the published capture or a
// rejected one. It returns nil if the rows have to be compared and recorded as a new capture.
func (t *tenure) knownCapture(state *fsm.State, on *target, m *pb.CreateCapture, rows rowSet) *fsm.Capture {
	record := on.record(state)
	published := state.Capture(record.Published())
	failed := state.Capture(record.Failed)
	switch {
	case m.GetSha256() == "":
		return nil
	case on.owner != "":
	case len(unrefreshedViews(state, on, rows)) > 0: // a new capture would wrongly complete the erasure
		return published
	case on.ServedBy(published) && repeats(published, rows):
		return published
	case rows.areThoseOf(failed) && on.definition.Has(failed.Comparison.Definition):
		return failed
	}
	return cmp.Or(state.CaptureObstacle(m, t.config.ClusterTime().UnixMilli()), t.version1Obstacle(state, m, rows))
}

// repeats reports whether the read found the same rows and view definition as the published capture, and wrote them in
// the same file format. If so, no new capture is needed. A changed view definition needs a review even if the rows are
// equal. A capture from 0.7.0 stores no definition, so it never matches, and a new capture is made to store the
// definition.
func repeats(published *fsm.Capture, rows rowSet) bool {
	scope := capture.ScopeOf(published)
	sameFile := published.SHA256 == rows.file.SHA256
	sameRows := sameFile || (rows.areThoseOf(published) && scope.Header.SameLayout(&rows.Header))
	definition := rows.Definition
	if definition.SQL == "" { // a lock prevented printing it; with equal rows, a later read can compare it
		definition.SystemCatalog = scope.SystemCatalog
	}
	recorded := scope.SQL != "" || scope.SystemCatalog != ""
	return sameRows && recorded && !scope.Changed(definition)
}

// unrefreshedViews returns the materialized views that must still be refreshed before `honua capture erase` is complete
// for the table. Normally, if a read after the erasure finds the same rows as the published capture, that capture cannot
// contain a deleted row. But a materialized view keeps deleted rows until it is refreshed. So the first read after the
// erasure stores the state of each view in CapturedTable.Unrefreshed. The erasure completes once every view has been
// refreshed since that read, or once the operator confirms the refresh.
func unrefreshedViews(state *fsm.State, on *target, rows rowSet) []string {
	record := on.record(state)
	published := state.Capture(record.Published())
	if on.owner != "" || record.RefreshConfirmed || !state.Erased(published) || !rows.areThoseOf(published) {
		return nil
	}
	if len(record.Unrefreshed) == 0 {
		return rows.source.Materialized
	}
	isRefreshed := func(view string) bool { return !slices.Contains(record.Unrefreshed, view) }
	return slices.DeleteFunc(slices.Clone(rows.source.Materialized), isRefreshed)
}

// recordKnown proposes a RecordRead command, which says that the table was read and still has the rows of an existing
// capture, `known`. It proposes nothing if the command would not change the state.
func (t *tenure) recordKnown(ctx context.Context, state *fsm.State, on *target, read *pb.CreateCapture, rows rowSet, known *fsm.Capture) error {
	record := on.record(state)
	m := &pb.RecordRead{Fence: on.fence(state), Request: read.GetRequest(), CaptureId: known.ID}
	if read.GetRequest() != 0 && known.State.Waiting() && known.DeploymentID != "" && on.owner == "" {
		m.CaptureId = ""
		m.Error = fmt.Sprintf("its rows cannot be published at once, and deployment %s already waits with capture %s: "+
			"take it again when that deployment has ended", known.DeploymentID, known.ID)
	}
	if on.owner != "" && known.State == fsm.CaptureRejected && record.RefusedFor != on.owner {
		m.RefusedFor = on.owner
	}
	if known.ID == record.Published() {
		addAmendment(m, read, rows, known)
	}
	vouches := state.Erased(known) || m.GetIdentity() != nil // the read confirms the published capture's rows
	if vouches {
		m.TakenMs = read.GetTakenMs()
		m.Ordinal = read.GetOrdinal()
		m.Unrefreshed = unrefreshedViews(state, on, rows)
	}
	if m.GetRequest() == 0 && !vouches && m.GetRefusedFor() == "" && !endsTrouble(state, record, known) {
		return nil
	}
	return t.propose(ctx, &pb.Payload{Command: &pb.Payload_RecordRead{RecordRead: m}})
}

// addAmendment fills in the fields of m that update the published capture's metadata, after a read found the same rows.
// It does so only if the read found metadata that the capture lacks: a table or view that the rows come from, or a hash
// of the view definitions. That happens if the capture was taken by 0.8.0 or earlier, or if a view was recreated.
func addAmendment(m *pb.RecordRead, read *pb.CreateCapture, rows rowSet, published *fsm.Capture) {
	known := capture.ScopeOf(published).Definition
	definition := known
	if rows.SQL != "" && !known.Changed(rows.Definition) {
		definition = rows.Definition
	}
	isNew := func(table string) bool { return !slices.Contains(published.BaseTables, table) }
	if definition != known || slices.ContainsFunc(read.GetIdentity().GetBaseTables(), isNew) {
		m.Identity = read.GetIdentity()
		m.Relation = read.GetRelation()
		m.Scope = capture.WithDefinition(published, definition)
	}
}

// endsTrouble reports whether a read is worth a Raft log entry although it found only the rows of the existing capture
// `known`. The entry is needed if it would make a waiting capture obsolete, lift a rejection, clear a reported failure,
// or show that the served rows are up to date again.
func endsTrouble(state *fsm.State, record *fsm.CapturedTable, known *fsm.Capture) bool {
	isPublished := known.ID == record.Published()
	accepted := known.Content != "" && known.Content == record.AcceptedContent
	endsWait := isPublished && (state.Capture(record.Waiting).Scheduled() || (record.Rejected != "" && accepted))
	endsFinding := record.Failure != "" || record.AnswerError != "" || (record.Failed != "" && record.Failed != known.ID)
	endsLag := record.LockedSince != 0 || (isPublished && known.RollbackTo != "" && record.ReadAt <= known.PublishedAt)
	return endsWait || endsFinding || endsLag
}
