package deploy

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestErasureIsVerifiedOnlyIfTheFilterMatchedAndNoLongerDoes(t *testing.T) {
	match := &pb.RowSearch{FoundIn: "production-1"}
	none := &pb.RowSearch{}
	failed := &pb.RowSearch{Error: "a column is missing"}
	for name, test := range map[string]struct {
		before, after *pb.RowSearch
		want          string
	}{
		"the row is gone":          {match, none, rowsVerified},
		"it is still there":        {match, match, rowsFound},
		"it has just arrived":      {none, match, rowsFound},
		"it was never there":       {none, none, rowsNotVerified},
		"the first search failed":  {failed, none, rowsNotVerified},
		"the second search failed": {match, failed, rowsNotVerified},
		"an earlier run found it":  {&pb.RowSearch{MatchedEarlier: true}, none, rowsVerified},
		"the read failed":          {match, &pb.RowSearch{Unread: true}, rowsNotVerified},
		"there was no second":      {match, nil, rowsNotVerified},
	} {
		filter := erasureFilter{given: true, matched: test.before.GetFoundIn() != "" || test.before.GetMatchedEarlier()}
		got := verifyTable(&pb.ErasedTable{Search: test.before, Reading: true}, &pb.ErasedTable{Search: test.after, ServedRows: "new"}, filter)
		if got.Result != test.want || got.Reason == "" {
			t.Errorf("%s: got %+v, want %s", name, got, test.want)
		}
	}
}

func TestErasureLacksEvidenceUnlessEachServedTableOfTheLayerIsVerified(t *testing.T) {
	for name, test := range map[string]struct {
		after  *pb.ErasedTable
		filter erasureFilter
		want   bool
	}{
		"the rows have changed":      {after: &pb.ErasedTable{Own: true, ServedRows: "new"}},
		"a standby lags":             {after: &pb.ErasedTable{Own: true, ServedRows: "old"}, want: true},
		"the filter is mistyped":     {&pb.ErasedTable{Own: true, ServedRows: "new", Search: &pb.RowSearch{}}, erasureFilter{given: true}, true},
		"a repetition":               {&pb.ErasedTable{Own: true, ServedRows: "old", Search: &pb.RowSearch{}}, erasureFilter{true, true}, false},
		"another table is unchanged": {after: &pb.ErasedTable{ServedRows: "old"}},
		"no capture is left":         {after: nil},
	} {
		verdict := verifyTable(&pb.ErasedTable{Own: true, Reading: true, ServedRows: "old"}, test.after, test.filter)
		erasure := &erasureView{Tables: []erasedTable{{Verification: verdict}}}
		if got := erasure.lacksEvidence(); got != test.want {
			t.Errorf("%s: got %t: %+v", name, got, verdict)
		}
	}
}
