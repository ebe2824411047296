package fsm_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newErasureLab(t *testing.T) captureLab {
	t.Helper()
	l := newCaptureLab(t)
	l.raise(format.Erasures)
	return l
}

func (l captureLab) erase(origins ...string) fsm.Result {
	l.t.Helper()
	return l.submit("admin", &pb.EraseCapturesCommand{Environment: "production", Layer: "roads", Origins: origins, Reason: "a request"})
}

func (l captureLab) servesErased() bool {
	return l.state.Erased(l.state.Capture(l.state.CapturedTable("production", roads).Published()))
}

func TestI30ErasureKeepsOnlyTheServedCapture(t *testing.T) {
	l := newErasureLab(t)
	first := l.state.CapturedTable("production", roads).Published()
	served := l.load("second rows")
	waiting := l.ok(l.readTable("", "half of the rows", suspicious("count-dropped"))).CaptureID()
	l.refused(l.erase(), fsm.ClassInvalid, "not_captured")
	l.ok(l.erase(fsm.CaptureOrigin("roads", "another database"), fsm.CaptureOrigin("rivers", "")))
	if l.servesErased() || !l.state.Capture(first).Retained {
		t.Fatal("the erasure of other tables covers this one")
	}

	request := l.ok(l.erase(fsm.CaptureOrigin("roads", ""))).Value
	for id, want := range map[string]bool{first: false, waiting: false, served: true} {
		if got := l.state.Capture(id).Retained; got != want {
			t.Errorf("capture %s is retained: %t", id, got)
		}
	}
	if table := l.state.CapturedTable("production", roads); !l.servesErased() || table.Requested != request || l.state.DataRemovedAt() != request {
		t.Errorf("no read or no cleaning follows: %+v", table)
	}
}

// The reads here have the time 0, as if the leader's clock were far behind.
func TestI30OnlyALaterReadEndsAnErasure(t *testing.T) {
	l := newErasureLab(t)
	served := l.state.CapturedTable("production", roads).Published()
	before := l.state.Meta().Ordinal
	l.ok(l.erase(fsm.CaptureOrigin("roads", "")))
	l.refused(l.readTable("", "other rows", suspicious()), fsm.ClassPrecondition, fsm.CodeErased)
	l.ok(l.lead(&pb.RecordRead{Fence: l.tableFence(), CaptureId: served, Ordinal: before}))
	if !l.servesErased() {
		t.Fatal("a read from before the erasure has renewed the capture")
	}
	l.ok(l.lead(&pb.RecordRead{Fence: l.tableFence(), CaptureId: served, Ordinal: l.state.Meta().Ordinal}))
	if l.servesErased() {
		t.Error("a later read has not renewed the capture")
	}
}

func TestI30RestoreRefusesAnErasedCapture(t *testing.T) {
	l := newErasureLab(t)
	first := l.state.CapturedTable("production", roads).Published()
	backup := l.save()
	l.load("second rows")
	l.ok(l.erase(fsm.CaptureOrigin("roads", "")))
	digest := l.bringBackup(backup, 10_000)
	use := &pb.CaptureUse{Environment: "production", Table: roads, CaptureId: first, Sequence: l.tableFence().GetSequence()}
	l.refused(l.submit("ann", &pb.RestoreBackup{UploadId: "u", Digest: digest, Reason: "a drill", Captures: []*pb.CaptureUse{use}}),
		fsm.ClassAborted, fsm.CodeErased)
}

// roadsIn returns the name by which an erasure refers to the table "roads" in the given database. For the capture that
// newCaptureLab creates, the database is "".
func roadsIn(database string) string { return fsm.CaptureOrigin("roads", database) }

func scopeIn(database string) []byte { return fmt.Appendf(nil, `{"database": %q}`, database) }

// readFrom records a Low risk capture of the table "roads" in the given database, as if the leader had read it after
// all erasures so far. It returns the capture's id.
func (l captureLab) readFrom(database, rows string, taken int64) string {
	l.t.Helper()
	return l.ok(l.propose(roads, rows, &pb.CreateCapture{
		Scope: scopeIn(database), TakenMs: taken, Ordinal: l.state.Meta().Ordinal, Comparison: limited(fsm.Low),
	})).CaptureID()
}

// loadFrom is like readFrom, but also publishes the capture.
func (l captureLab) loadFrom(database, rows string, taken int64) string {
	l.t.Helper()
	return l.ok(l.publishCapture(l.readFrom(database, rows, taken))).CaptureID()
}

// findServedRows records that the leader read the table again after all erasures, and found the same rows as
// in the published capture.
func (l captureLab) findServedRows() {
	l.t.Helper()
	l.ok(l.lead(&pb.RecordRead{
		Fence: l.tableFence(), CaptureId: l.table().Published(), TakenMs: l.now, Ordinal: l.state.Meta().Ordinal,
	}))
}

func (l captureLab) erasure(origin string) fsm.Erasure {
	l.t.Helper()
	for e := range l.state.Erasures() {
		if e.Origin == origin {
			return *e
		}
	}
	l.t.Fatalf("there is no erasure of %s", origin)
	return fsm.Erasure{}
}

func TestErasureNeedsAnEnvironmentAndAReason(t *testing.T) {
	l := newErasureLab(t)
	erase := func(environment, reason string) fsm.Result {
		return l.submit("admin", &pb.EraseCapturesCommand{Environment: environment, Origins: []string{roadsIn("")}, Reason: reason})
	}
	l.refused(erase("staging", "a request"), fsm.ClassNotFound, "unknown_environment")
	l.refused(erase("production", " "), fsm.ClassInvalid, "no_reason")
	l.ok(erase("production", "a request"))
}

func TestI30ErasureCoversEarlierReadsOfItsOrigin(t *testing.T) {
	l := newErasureLab(t)
	l.ok(l.erase(roadsIn("gis")))
	for name, test := range map[string]struct {
		change func(*fsm.Capture)
		want   bool
	}{
		"read at its time":    {func(*fsm.Capture) {}, true},
		"another data source": {func(c *fsm.Capture) { c.Table = "other:roads" }, true},
		"another environment": {func(c *fsm.Capture) { c.Environment = "staging" }, true},
		"read later":          {func(c *fsm.Capture) { c.Taken++ }, false},
		"without a file":      {func(c *fsm.Capture) { c.Retained = false }, false},
		"another table":       {func(c *fsm.Capture) { c.Table = "db:road" }, false},
		"another database":    {func(c *fsm.Capture) { c.Scope = scopeIn("archive") }, false},
	} {
		c := &fsm.Capture{Environment: "production", Table: roads, Scope: scopeIn("gis"), Taken: l.now, Retained: true}
		test.change(c)
		if got := l.state.Erased(c); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestI30ErasureCoversACaptureFromAClockThatWasAhead(t *testing.T) {
	l := newErasureLab(t)
	l.loadFrom("gis", "second rows", l.now+hour)
	l.ok(l.erase(roadsIn("gis")))
	if !l.servesErased() {
		t.Error("the capture counts as read after the erasure")
	}
}

func TestI30ErasureSparesALaterReadFromAClockThatIsBehind(t *testing.T) {
	l := newErasureLab(t)
	l.ok(l.erase(roadsIn("gis")))
	l.loadFrom("gis", "second rows", l.now-hour)
	if l.servesErased() {
		t.Error("the capture counts as read before the erasure")
	}
}

func TestCapturesFromAnOriginIncludeThoseWithoutAScope(t *testing.T) {
	l := newErasureLab(t)
	released := l.readFrom("gis", "superseded rows", l.now)
	l.ok(l.erase(roadsIn("gis")))
	retained := l.loadFrom("gis", "second rows", l.now)
	moved := l.loadFrom("archive", "third rows", l.now)
	l.ok(l.lead(&pb.CreateCapture{
		Fence: l.tableFence(), Scope: scopeIn("gis"), Ordinal: l.state.Meta().Ordinal,
		Comparison: &pb.CaptureComparison{Problems: []string{"the read has no file"}},
	}))
	for database, want := range map[string][]string{"gis": {retained, released}, "archive": {moved, released}, "other": nil} {
		var got []string
		for _, c := range l.state.CapturesFrom([]string{roadsIn(database)}) {
			got = append(got, c.ID)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", database, got, want)
		}
	}
}

// Each case erases the captures that were read from the database "gis".
func TestI30ErasureRequestsAReadOnlyForCapturesInUse(t *testing.T) {
	for name, test := range map[string]struct {
		// These name the databases from which an earlier capture, the served capture and the waiting capture were read.
		earlier, served, waiting string
		retired                  bool
		wantRead, wantWaiting    bool
	}{
		"the served capture":    {served: "gis", wantRead: true, wantWaiting: true},
		"the waiting capture":   {waiting: "gis", wantRead: true},
		"an earlier capture":    {earlier: "gis", wantWaiting: true},
		"a retired environment": {waiting: "gis", retired: true},
	} {
		l := newErasureLab(t)
		earlier := l.loadFrom(test.earlier, "second rows", l.now)
		l.loadFrom(test.served, "third rows", l.now)
		l.readFrom(test.waiting, "fourth rows", l.now)
		requesting := "production"
		if test.retired {
			requesting = "staging"
			l.applyEnvironments(requesting)
		}
		l.ok(l.submit("admin", &pb.EraseCapturesCommand{Environment: requesting, Origins: []string{roadsIn("gis")}, Reason: "a request"}))
		if table := l.table(); (table.Requested != 0) != test.wantRead || (table.Waiting != "") != test.wantWaiting {
			t.Errorf("%s: the table has the request %d, and waits for %q", name, table.Requested, table.Waiting)
		}
		if got := l.state.Capture(earlier).Retained; got == (test.earlier == "gis") {
			t.Errorf("%s: the earlier capture is retained: %t", name, got)
		}
	}
}

// An erasure must not advance the Sequence of an unrelated table. The state machine refuses the result of a read if the
// table's Sequence has changed since the read began, so a read in progress would be wasted.
func TestErasureLeavesOtherTablesUntouched(t *testing.T) {
	l := newErasureLab(t)
	sequence := l.table().Sequence
	l.ok(l.erase(roadsIn("archive")))
	if got := l.table().Sequence; got != sequence {
		t.Errorf("the sequence is %d, want %d", got, sequence)
	}
}

// I30: an uploaded backup is part of the replicated state, and may contain the erased rows.
func TestErasureDropsAnUploadedBackup(t *testing.T) {
	l := newErasureLab(t)
	digest := l.bringBackup(l.save(), 10_000)
	l.ok(l.erase(roadsIn("")))
	l.refused(l.restore(digest, false), fsm.ClassAborted, "backup_incomplete")
}

func TestI30RemovalOfAFileErasesUpToItsCapture(t *testing.T) {
	l := newErasureLab(t)
	l.advance(hour)
	l.loadFrom("", "rows with a name", start+minute)
	l.loadFrom("", "corrected rows", start+minute+1)
	l.ok(l.removeRows("rows with a name"))
	want := []string{hashOf([]byte("first rows")), hashOf([]byte("rows with a name"))}
	slices.Sort(want)
	if e := l.erasure(roadsIn("")); e.Through != start+minute || !slices.Equal(e.Files, want) {
		t.Errorf("the erasure covers %.8q, and reads up to %d", e.Files, e.Through)
	}
	for c := range l.state.Captures("production", roads) {
		if c.Retained == slices.Contains(want, c.SHA256) {
			t.Errorf("capture %s is retained: %t", c.ID, c.Retained)
		}
	}
}

func TestI30RemovalOfAnOldFileDoesNotShortenAnErasure(t *testing.T) {
	l := newErasureLab(t)
	l.loadFrom("", "second rows", l.now)
	l.ok(l.reserve("production", hashOf([]byte("first rows")), "first rows")) // keeps the file on record
	l.ok(l.erase(roadsIn("")))
	l.ok(l.removeRows("first rows"))
	if !l.servesErased() {
		t.Error("the served capture is no longer erased")
	}
}

func TestI30NodesCleanTheirDisksWhenAnErasedCaptureEnds(t *testing.T) {
	for name, test := range map[string]struct {
		erased string
		then   func(captureLab)
		want   bool
	}{
		"it is renewed":          {"", captureLab.findServedRows, true},
		"it is replaced":         {"", func(l captureLab) { l.loadFrom("", "second rows", l.now) }, true},
		"its successor waits":    {"", func(l captureLab) { l.readFrom("", "second rows", l.now) }, false},
		"another one was erased": {"archive", captureLab.findServedRows, false},
	} {
		l := newErasureLab(t)
		erasedAt := l.ok(l.erase(roadsIn(test.erased))).Value
		test.then(l)
		if got := l.state.DataRemovedAt() > erasedAt; got != test.want {
			t.Errorf("%s: the nodes clean again: %t", name, got)
		}
	}
}

func TestReadRenewsOnlyAnErasedCapture(t *testing.T) {
	l := newErasureLab(t)
	served := l.loadFrom("", "second rows", start)
	l.advance(hour)
	l.findServedRows()
	if taken := l.state.Capture(served).Taken; taken != start {
		t.Errorf("without an erasure, the time of the capture moves by %d ms", taken-start)
	}
	l.ok(l.erase(roadsIn("")))
	l.advance(hour)
	l.findServedRows()
	if taken := l.state.Capture(served).Taken; taken != l.now {
		t.Errorf("the renewed capture has the time %d, want %d", taken, l.now)
	}
}

func TestI30RestoreKeepsTheWiderOfTwoErasures(t *testing.T) {
	for _, backupIsNewer := range []bool{false, true} {
		older := newErasureLab(t)
		older.ok(older.erase(roadsIn("gis"), roadsIn("older")))
		newer := newErasureLab(t)
		newer.advance(hour)
		newer.load("second rows") // raises the ordinal
		newer.ok(newer.erase(roadsIn("gis"), roadsIn("newer")))
		want := newer.erasure(roadsIn("gis"))

		l := newer
		backup := older.save()
		if backupIsNewer {
			l = older
			backup = newer.save()
		}
		l.ok(l.restore(l.bringBackup(backup, 10_000), true))
		if got := l.erasure(roadsIn("gis")); got.Through != want.Through || got.Ordinal != want.Ordinal {
			t.Errorf("the erasure is %+v, want %+v", got, want)
		}
		for _, database := range []string{"older", "newer"} {
			if got := l.erasure(roadsIn(database)).Index; got != l.index {
				t.Errorf("the nodes clean their disks of %s at entry %d, and the restore is %d", database, got, l.index)
			}
		}
	}
}

// I30: a backup can contain a capture whose file and record the cluster has since dropped. An erasure must cover that
// capture too, so a CapturedTable must remember every database from which it was captured.
func TestTableRemembersTheOriginsOfReleasedCaptures(t *testing.T) {
	l := newErasureLab(t)
	l.loadFrom("gis", "second rows", l.now)
	l.loadFrom("archive", "third rows", l.now)
	l.ok(l.erase(roadsIn(""), roadsIn("gis")))
	want := []string{roadsIn(""), roadsIn("archive"), roadsIn("gis")}
	if got := l.state.CaptureOrigins(l.table()); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReplayOnlyASuccessorInheritsOriginsAndCaptures(t *testing.T) {
	const streets = "gis:streets"
	for _, isSuccessor := range []bool{true, false} {
		l := newErasureLab(t)
		first := l.table().Published()
		var predecessors []string
		wantOrigins := []string{fsm.CaptureOrigin("streets", "gis")}
		if isSuccessor {
			predecessors = []string{roads}
			wantOrigins = slices.Insert(wantOrigins, 0, roadsIn(""))
		}
		owner := l.commit("production", "c2")
		own := l.ok(l.propose(streets, "second rows", &pb.CreateCapture{
			DeploymentId: owner, Scope: scopeIn("gis"), Comparison: limited(fsm.Low),
		})).CaptureID()
		l.activateCapture(owner, own, predecessors...)
		if got := l.state.CaptureOrigins(l.state.CapturedTable("production", streets)); !slices.Equal(got, wantOrigins) {
			t.Errorf("the origins are %q, want %q", got, wantOrigins)
		}

		l.activateCapture(l.commit("production", "c3"), own) // no rollback needs the first table any more
		got := l.state.Capture(first)
		if inherited := got != nil && got.Table == streets; inherited != isSuccessor {
			t.Errorf("with the predecessors %q, the first capture is %+v", predecessors, got)
		}
	}
}
