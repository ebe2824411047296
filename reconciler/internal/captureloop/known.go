package captureloop

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// This file is about reads that become no capture, because their rows are on record already.

// knownCapture returns the capture that makes a comparison of new rows needless, or nil.
func (t *tenure) knownCapture(state *fsm.State, on *target, m *pb.CreateCapture, rows rowSet) *fsm.Capture {
	record := on.record(state)
	published := state.Capture(record.Published())
	failed := state.Capture(record.Failed)
	switch {
	case m.GetSha256() == "":
		return nil
	case on.owner != "":
	case len(unrefreshedViews(state, on, rows)) > 0: // a new capture would count as read after the erasure
		return published
	case on.ServedBy(published) && repeats(published, on, rows):
		return published
	case rows.areThoseOf(failed) && failed.Comparison.Definition == on.definition:
		return failed
	}
	return cmp.Or(state.CaptureObstacle(m, t.config.Now().UnixMilli()), t.version1Obstacle(state, m, rows))
}

// repeats reports whether a read has found the rows of a capture, in the same layout and from the same definition. Equal
// rows from another definition are reviewed too, and a capture of 0.7.0 is replaced once, to record its definition.
func repeats(published *fsm.Capture, on *target, rows rowSet) bool {
	scope := capture.ScopeOf(published)
	sameFile := published.SHA256 == rows.file.SHA256
	sameRows := sameFile || (rows.areThoseOf(published) && scope.Header.SameLayout(&rows.Header))
	definition := rows.Definition
	if definition.SQL == "" { // it is locked, and with the same rows its review can wait for a read that prints it
		definition.Catalog = scope.Catalog
	}
	recorded := scope.SQL != "" || scope.Catalog != ""
	return sameRows && (!on.Limited() || (recorded && !scope.Changed(definition)))
}

// unrefreshedViews returns the value of RecordRead.Unrefreshed. Deleting a row changes no materialized view, so the same
// rows finish an erasure only once each view has been refreshed since an earlier read found them, or somebody says so.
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

// recordKnown records a read without new rows, unless that would change nothing.
func (t *tenure) recordKnown(ctx context.Context, state *fsm.State, on *target, read *pb.CreateCapture, rows rowSet, known *fsm.Capture) error {
	record := on.record(state)
	identified := state.FormatEnabled(format.TableIdentities)
	m := &pb.RecordRead{Fence: on.fence(state), Request: read.GetRequest(), CaptureId: known.ID}
	if read.GetRequest() != 0 && known.State.Waiting() && known.DeploymentID != "" && on.owner == "" {
		m.CaptureId = ""
		m.Error = fmt.Sprintf("its rows cannot be published at once, and deployment %s already waits with capture %s: "+
			"take it again when that deployment has ended", known.DeploymentID, known.ID)
	}
	if identified && on.owner != "" && known.State == fsm.CaptureRejected && record.RefusedFor != on.owner {
		m.RefusedFor = on.owner
	}
	if identified && known.ID == record.Published() {
		addAmendment(m, on, read, rows, known)
	}
	vouches := state.Erased(known) || m.GetIdentity() != nil // for the published capture, as of the time of the read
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

// addAmendment adds what a read knows of the published rows, if their capture lacks that: it is from an earlier format, or
// a view was created again.
func addAmendment(m *pb.RecordRead, on *target, read *pb.CreateCapture, rows rowSet, published *fsm.Capture) {
	known := capture.ScopeOf(published).Definition
	definition := known
	if on.Limited() && rows.SQL != "" && !known.Changed(rows.Definition) {
		definition = rows.Definition
	}
	isNew := func(table string) bool { return !slices.Contains(published.BaseTables, table) }
	if definition != known || slices.ContainsFunc(read.GetIdentity().GetBaseTables(), isNew) {
		m.Identity = read.GetIdentity()
		m.Relation = read.GetRelation()
		m.Scope = capture.WithDefinition(published, definition)
	}
}

// endsTrouble reports whether a read that has found the rows of a capture ends a wait, a lag or a finding of its table.
func endsTrouble(state *fsm.State, record *fsm.CapturedTable, known *fsm.Capture) bool {
	isPublished := known.ID == record.Published()
	accepted := !state.FormatEnabled(format.TableIdentities) || (known.Content != "" && known.Content == record.AcceptedContent)
	endsWait := isPublished && (state.Capture(record.Waiting).Scheduled() || (record.Rejected != "" && accepted))
	endsFinding := record.Failure != "" || record.AnswerError != "" || (record.Failed != "" && record.Failed != known.ID)
	endsLag := record.LockedSince != 0 || (isPublished && known.RollbackTo != "" && record.ReadAt <= known.PublishedAt)
	return endsWait || endsFinding || endsLag
}
