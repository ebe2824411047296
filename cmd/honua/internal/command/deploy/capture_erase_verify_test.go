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
		got := verifyTable(&pb.ErasedTable{Search: test.before, Reading: true}, &pb.ErasedTable{Search: test.after, ServedRows: "new"}, true)
		if got.Result != test.want || got.Reason == "" {
			t.Errorf("%s: got %+v, want %s", name, got, test.want)
		}
	}
}
