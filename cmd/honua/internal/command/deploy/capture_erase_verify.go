package deploy

import (
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The values of verification.Result.
const (
	rowsVerified    = "Verified"    // the filter matched before the erasure, and does not after a new read
	rowsFound       = "Found"       // it still matches
	rowsNotVerified = "NotVerified" // nothing shows whether the rows are gone
)

// verification says what is known about the erased rows in one table.
type verification struct {
	Result string `json:"result"`
	Reason string `json:"reason"`
	// SameRows means that the table is served with the same rows as before the erasure.
	SameRows bool `json:"sameRows"`
}

// verify repeats the request as a dry run, and compares each table with its state before the erasure.
func (v *erasureView) verify(ctx context.Context, s *cli.Session, request *pb.EraseCapturesRequest, before *pb.EraseCapturesResponse) error {
	again := proto.CloneOf(request)
	again.DryRun = true
	after, err := requestErasure(ctx, s, again)
	if err != nil && request.GetWhere() != "" { // without a filter, every table is "not verified" in any case
		return fmt.Errorf("%w: the captures were erased, but the result is not verified: %s", cli.ErrUnfinished, err.Error())
	}
	for i, t := range before.GetTables() {
		v.Tables[i].Verification = verifyTable(t, sameTable(after.GetTables(), t), request.GetWhere() != "")
	}
	for _, t := range after.GetTables() {
		if sameTable(before.GetTables(), t) == nil { // a deployment has begun to capture it meanwhile
			v.Tables = append(v.Tables, erasedTable{
				Environment: t.GetEnvironment(), Table: t.GetName(), Message: "first captured during the erasure",
				Verification: verifyTable(nil, t, request.GetWhere() != ""),
			})
		}
	}
	return nil
}

// sameTable returns the entry that a list has for a table, or nil.
func sameTable(list []*pb.ErasedTable, table *pb.ErasedTable) *pb.ErasedTable {
	for _, t := range list {
		if t.GetEnvironment() == table.GetEnvironment() && t.GetName() == table.GetName() {
			return t
		}
	}
	return nil
}

// verifyTable judges a table by its entries from before and after an erasure. Either may be nil.
func verifyTable(before, after *pb.ErasedTable, hasFilter bool) *verification {
	v := &verification{Result: rowsNotVerified, Reason: describeSearch(after.GetSearch())}
	v.SameRows = after.GetServedRows() != "" && after.GetServedRows() == before.GetServedRows()
	matched := before.GetSearch().GetFoundIn() != ""
	switch {
	case !hasFilter:
		v.Reason = "add --where to check that the rows are gone"
	case after.GetSearch() == nil:
		v.Reason = "--where tests only the layer's own tables, so erase a layer of this table too"
	case after.GetSearch().GetFoundIn() != "":
		v.Result = rowsFound
	case after.GetSearch().GetError() != "":
	case after.GetServedRows() == "" || !before.GetReading():
		v.Reason = "this table is not served from a new read, so delete the rows there too, or a rollback or a commit can publish them"
	case after.GetSearch().GetUnread():
		v.Reason = "no new read of this table is published yet, so run this command again once one is"
	case !matched && !before.GetSearch().GetMatchedEarlier():
		v.Reason = "no row matches, but none was found before the erasure either. Unless an earlier run found the rows, check the filter"
	case matched && v.SameRows: // as after a DELETE that missed a respelled name
		v.Result = rowsVerified
		v.Reason = "the filter matches no row now, but the served rows did not match it before either. " +
			"Check that the rows were deleted, and not just changed"
	default:
		v.Result = rowsVerified
		v.Reason = "the filter matched before the erasure, and matches no row now"
	}
	return v
}

func describeSearch(search *pb.RowSearch) string {
	switch {
	case search.GetFoundIn() != "":
		return "capture " + search.GetFoundIn() + " has a matching row"
	case search.GetError() != "":
		return search.GetError()
	}
	return "no row matches"
}

// verdicts returns a line for each table.
func (v *erasureView) verdicts() (lines []string) {
	if len(v.Tables) == 0 && !v.DryRun {
		return []string{"Not verified: the cluster has no capture of this layer."}
	}
	labels := map[string]string{rowsVerified: "Verified", rowsFound: "Not erased", rowsNotVerified: "Not verified"}
	for _, t := range v.Tables {
		if t.Verification == nil {
			continue
		}
		subject := t.Table + " in " + t.Environment
		if t.Verification.SameRows {
			subject += " has the same rows as before"
		}
		lines = append(lines, fmt.Sprintf("%s: %s: %s.", labels[t.Verification.Result], subject, t.Verification.Reason))
	}
	return lines
}

// environmentsWithRows returns the environments in which the filter still matches.
func (v *erasureView) environmentsWithRows() (names []string) {
	for _, t := range v.Tables {
		if t.Verification != nil && t.Verification.Result == rowsFound && !slices.Contains(names, t.Environment) {
			names = append(names, t.Environment)
		}
	}
	return names
}
