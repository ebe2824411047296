package auditarchive

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

type span = [2]uint64

func pageOf(first, last uint64) *pb.ListArchivedAuditRecordsResponse {
	return &pb.ListArchivedAuditRecordsResponse{FirstSequence: first, LastSequence: last}
}

// archiveOf returns an archive that does not run, with a segment for each span.
func archiveOf(t *testing.T, spans ...span) *Archive {
	t.Helper()
	node := admintest.New(t)
	node.FillAudit(200)
	a := &Archive{config: Config{
		Directory: t.TempDir(), MaxBytes: MaxBytes, Store: node.Store(), CaughtUp: func() bool { return false }, Logger: slog.New(slog.DiscardHandler),
	}}
	for _, s := range spans {
		if _, err := writeSegment(a.config.Directory, pageOf(s[0], s[1])); err != nil {
			t.Fatal(err)
		}
	}
	return a
}

func (a *Archive) pathOf(s span) string {
	return filepath.Join(a.config.Directory, fmt.Sprintf(segmentName, s[0], s[1]))
}

func (a *Archive) spans(t *testing.T) (spans []span) {
	t.Helper()
	all, err := listSegments(a.config.Directory)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range all {
		spans = append(spans, span{s.first, s.last})
	}
	return spans
}

// I16: each node cuts its segments at other records, so a cursor from one node can lie anywhere in those of another.
func TestSegmentHasTheRecordAfterEveryCursor(t *testing.T) {
	a := archiveOf(t, span{1, 9}, span{10, 10}, span{11, 20}, span{95, 105})
	for after, want := range map[uint64]span{
		0: {1, 9}, 1: {1, 9}, 5: {1, 9}, 8: {1, 9},
		9:  {10, 10},
		10: {11, 20}, 11: {11, 20}, 19: {11, 20},
		20: {95, 105}, 50: {95, 105}, 94: {95, 105}, 104: {95, 105},
		105: {}, 106: {},
	} {
		page, err := a.Segment(after)
		if got := (span{page.GetFirstSequence(), page.GetLastSequence()}); got != want || err != nil {
			t.Errorf("after %d: got %v, %v; want %v", after, got, err, want)
		}
	}
}

func TestSegmentSkipsEveryFileThatIsNotWhatItsNameSays(t *testing.T) {
	a := archiveOf(t, span{1, 10}, span{11, 19}, span{22, 30}, span{31, 40}, span{41, 50})
	for _, err := range []error{
		os.Truncate(a.pathOf(span{1, 10}), 5),
		os.Rename(a.pathOf(span{11, 19}), a.pathOf(span{11, 20})),
		os.Rename(a.pathOf(span{22, 30}), a.pathOf(span{21, 30})),
		os.Rename(a.pathOf(span{31, 40}), a.pathOf(span{31, 40})+".new"),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if page, err := a.Segment(0); page.GetFirstSequence() != 41 || err != nil {
		t.Errorf("got %v, %v", page, err)
	}
}

func TestArchiveWarnsAtFourFifthsAndDeletesTheOldestBeyondItsLimit(t *testing.T) {
	all := []span{{1, 10}, {11, 20}, {21, 30}}
	for _, test := range []struct {
		sizes   []int64
		deleted int
		warns   bool
	}{
		{[]int64{300, 300, 199}, 0, false},
		{[]int64{300, 300, 200}, 0, true},
		{[]int64{300, 300, 400}, 0, true},
		{[]int64{300, 300, 401}, 1, true},
		{[]int64{300, 300, 700}, 1, true},
		{[]int64{300, 300, 701}, 2, true},
		{[]int64{300, 300, 1001}, 2, true}, // the newest says where to continue
	} {
		a := archiveOf(t)
		a.config.MaxBytes = 1000
		a.config.Store = fsm.NewStore(fsm.New())
		for i, size := range test.sizes {
			if err := os.WriteFile(a.pathOf(all[i]), make([]byte, size), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if archived, err := a.reconcile(t.Context()); archived != 30 || err != nil {
			t.Fatalf("%v: archived %d records, %v", test.sizes, archived, err)
		}
		if got := a.spans(t); !slices.Equal(got, all[test.deleted:]) || (len(a.Warnings()) > 0) != test.warns {
			t.Errorf("%v: %v stay, with the warnings %q", test.sizes, got, a.Warnings())
		}
	}
}

// I16: a backlog of half the retained records leaves time for a slow disk.
func TestRestartedArchiveContinuesUntilLessThanTenThousandRecordsAreLeft(t *testing.T) {
	node := admintest.New(t)
	node.FillAudit(10_100)
	due := node.Store().State().Meta().AuditSequence - 10_000 // the newest cursor at which a segment is due
	for name, test := range map[string]struct{ before, added []span }{
		"one record short of the backlog": {before: []span{{1, due + 1}}},
		"exactly the backlog":             {[]span{{1, due}}, []span{{due + 1, due + 10}}},
		"several segments behind":         {[]span{{1, due - 10}}, []span{{due - 9, due}, {due + 1, due + 10}}},
		"behind a gap":                    {[]span{{1, 5}, {20, due}}, []span{{due + 1, due + 10}}},
		"ahead of a state that replays":   {before: []span{{1, 30_000}}},
	} {
		a := archiveOf(t, test.before...)
		a.config.Store = node.Store()
		a.config.Page = func(_ *fsm.State, after uint64) *pb.ListArchivedAuditRecordsResponse {
			return pageOf(after+1, after+10)
		}
		want := slices.Concat(test.before, test.added)
		for run := 1; run <= 2; run++ {
			archived, err := a.reconcile(t.Context())
			if got := a.spans(t); err != nil || !slices.Equal(got, want) || archived != want[len(want)-1][1] {
				t.Errorf("%s, run %d: archived up to %d in %v, %v; want %v", name, run, archived, got, err, want)
			}
		}
	}
}
