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
	rowsVerified    = "Verified"    // the filter no longer matches after a new read; without a filter, the rows have changed
	rowsFound       = "Found"       // it still matches
	rowsNotVerified = "NotVerified" // nothing shows whether the rows are gone
)

// verification says what is known about the erased rows in one table.
type verification struct {
	Result string `json:"result"`
	Reason string `json:"reason"`
	// SameRows means that the table is served with the same rows as before the erasure.
	SameRows bool `json:"sameRows"`

	// needed means that readers get the layer from this table, so that the erasure is unfinished unless it is verified.
	needed bool
}

// verify repeats the request as a dry run, and compares each table with its state before the erasure.
func (v *erasureView) verify(ctx context.Context, s *cli.Session, request *pb.EraseCapturesRequest, before *pb.EraseCapturesResponse) error {
	again := proto.CloneOf(request)
	again.DryRun = true
	after, err := requestErasure(ctx, s, again)
	if err != nil {
		return fmt.Errorf("%w: the captures were erased, but the result is not verified: %s", cli.ErrUnfinished, err.Error())
	}
	// A filter that has matched in one table is not mistyped, even if another table never had the rows.
	filter := erasureFilter{given: request.GetWhere() != ""}
	filter.matched = slices.ContainsFunc(before.GetTables(), func(t *pb.ErasedTable) bool {
		return t.GetSearch().GetFoundIn() != "" || t.GetSearch().GetMatchedEarlier()
	})
	for i, t := range before.GetTables() {
		v.Tables[i].Verification = verifyTable(t, sameTable(after.GetTables(), t), filter)
	}
	for _, t := range after.GetTables() {
		if sameTable(before.GetTables(), t) == nil { // a deployment has begun to capture it meanwhile
			v.Tables = append(v.Tables, erasedTable{
				Environment: t.GetEnvironment(), Table: t.GetName(), Message: "first captured during the erasure",
				Verification: verifyTable(nil, t, filter),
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

// erasureFilter says whether an erasure has a filter, and whether that has matched a capture, now or in an earlier attempt.
type erasureFilter struct{ given, matched bool }

// verifyTable judges a table by its entries from before and after an erasure. Either may be nil.
func verifyTable(before, after *pb.ErasedTable, filter erasureFilter) *verification {
	v := &verification{Result: rowsNotVerified, Reason: describeSearch(after.GetSearch())}
	v.SameRows = after.GetServedRows() != "" && after.GetServedRows() == before.GetServedRows()
	v.needed = after.GetOwn() && after.GetServedRows() != ""
	switch {
	case after.GetSearch().GetFoundIn() != "":
		v.Result = rowsFound
	case after.GetSearch().GetError() != "":
	case after.GetServedRows() == "" || !before.GetReading():
		v.Reason = "this table is not served from a new read, so delete the rows there too, or a rollback or a commit can publish them"
	case !filter.given && v.SameRows:
		v.Reason = "check that the DELETE is committed, and that standbys have it. If an earlier capture has dropped the rows, name them with --where"
	case !filter.given:
		v.Result = rowsVerified
		v.Reason = "it has other rows than before. Add --where to check particular rows"
	case after.GetSearch() == nil:
		v.Reason = "--where tests only the layer's own tables, so erase a layer of this table too"
	case after.GetSearch().GetUnread():
		v.Reason = "no new read of this table is published yet, so run this command again once one is"
	case !filter.matched:
		v.Reason = "no row matches, but none was found before the erasure either, so check the filter"
	case before.GetSearch().GetFoundIn() != "" && v.SameRows: // as after a DELETE that missed a respelled name
		v.Result = rowsVerified
		v.Reason = "the filter matches no row now, but the served rows did not match it before either. " +
			"Check that the rows were deleted, and not just changed"
	default:
		v.Result = rowsVerified
		v.Reason = "the filter matched before the erasure, and matches no row now"
	}
	return v
}

// lacksEvidence reports whether a table from which readers get the layer is not verified.
func (v *erasureView) lacksEvidence() bool {
	return slices.ContainsFunc(v.Tables, func(t erasedTable) bool {
		return t.Verification != nil && t.Verification.needed && t.Verification.Result != rowsVerified
	})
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
		return []string{"The cluster has no capture of this layer."}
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
