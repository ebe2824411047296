package admin

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Without a filter, only the rows from before the first attempt show whether a deletion has changed anything.
func TestRepeatedErasureReportsTheRowsFromBeforeItsFirstAttempt(t *testing.T) {
	a := serveErasures(t)
	a.deployLayer("development", databaseLayer{}, "rows")
	request := eraseRequest("owners")
	request.RequestId = "ticket-17"
	first := must(a.erase(request))(t).GetTables()[0]
	for name, test := range map[string]struct {
		requestID, where, foundIn, rows string
		evidence                        int
	}{
		"a repetition":               {"ticket-17", "", "", first.GetServedRows(), 1},
		"another request":            {"ticket-18", "", "", "fewer rows", 1},
		"a filter that matches":      {"ticket-17", "id = 1", "a capture", "fewer rows", 1},
		"a filter that matches none": {"ticket-17", "id = 1", "", "fewer rows", 0},
	} {
		table := &pb.ErasedTable{
			Environment: "development", Name: first.GetName(), ServedRows: "fewer rows",
			Search: &pb.RowSearch{FoundIn: test.foundIn},
		}
		next := &pb.EraseCapturesRequest{RequestId: test.requestID, Where: test.where}
		evidence := collectEvidence(a.state(), next, []*pb.ErasedTable{table})
		if table.GetServedRows() != test.rows || len(evidence) != test.evidence {
			t.Errorf("%s: the rows are %q, and the evidence is %v", name, table.GetServedRows(), evidence)
		}
	}
}
