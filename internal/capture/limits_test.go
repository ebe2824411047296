package capture

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

func TestOnlyTablesOfTheSeventhDialectStoreNoIDProperties(t *testing.T) {
	for name, test := range map[string]struct {
		second model.Layer
		want   bool
	}{
		"implied limits":  {model.Layer{ImpliedLimits: true}, false},
		"its own limits":  {model.Layer{ChangeLimits: &changelimit.Limits{}}, true},
		"retained limits": {model.Layer{RetainedLimits: changelimit.Set{{}}}, true},
	} {
		table := &Table{Layers: []*model.Layer{{}, &test.second}}
		if got := table.StoresIDProperties(); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

// I29: a change limit on a misspelled column would limit nothing. So if a layer has a limit on a column that a capture
// lacks, Mismatch must report MissingColumns.
func TestCaptureServesOnlyLimitsOnItsColumns(t *testing.T) {
	for column, want := range map[string]Mismatch{"phone": NoMismatch, "id": NoMismatch, "fone": MissingColumns} {
		table := tableOf(t, version{limited: true, more: "changeLimits: {columns: {" + column + ": any}}"})
		if got := table.Mismatch(takenFor(t, version{})); got != want {
			t.Errorf("%s: got %q, want %q", column, got, want)
		}
	}
}

func TestStoredCountsHaveTheTenColumnsThatChangeMost(t *testing.T) {
	var columns []changelimit.ColumnCount
	for changed := 11; changed > 0; changed-- {
		columns = append(columns, changelimit.ColumnCount{Name: fmt.Sprint("c", changed), Changed: changed})
	}
	uncounted := plans.LayerData{Layer: &model.Layer{ID: "new"}}
	counted := plans.LayerData{Layer: &model.Layer{ID: "Homes"}, Counts: &changelimit.Counts{Added: 3, Columns: columns}}
	stored := &fsm.Capture{Comparison: fsm.CaptureComparison{Counts: EncodeCounts([]plans.LayerData{uncounted, counted})}}
	want := map[string]changelimit.Counts{"homes": {Added: 3, Columns: columns[:10]}}
	if diff := cmp.Diff(want, CountsOf(stored)); diff != "" {
		t.Error(diff)
	}
	if encoded := EncodeCounts([]plans.LayerData{uncounted}); encoded != nil {
		t.Errorf("a capture without counts stores %s", encoded)
	}
}

// A capture that 0.7.0 recorded stores its changes only as a plan, without changelimit.Counts. CountsOf has to derive the
// counts from that plan.
func TestCountsAreEstimatedFromThePlan(t *testing.T) {
	header := capturefile.Header{Columns: []capturefile.Column{
		{Name: "fid", Type: capturefile.TypeID},
		{Name: "built", Type: "date"},
		{Name: "loaded", Type: "datetime"},
		{Name: "name", Type: "string"},
	}}
	ten := new(10)
	for name, test := range map[string]struct {
		first bool
		data  *datachange.Summary
		want  *changelimit.Counts
	}{
		"a first capture":  {first: true, data: &datachange.Summary{Before: ten, After: ten}},
		"no data":          {},
		"no earlier total": {data: &datachange.Summary{After: ten}},
		"no later total":   {data: &datachange.Summary{Before: ten}},
		"a lost geometry counts as removed": {
			data: &datachange.Summary{
				Before: ten, After: new(13), Compared: true, Removed: 1, Added: 4, Moved: 5, LostGeometry: 2, Renumbered: 6,
			},
			want: &changelimit.Counts{
				Before: 10, After: 13, Compared: true, Removed: 3, Added: 4, Moved: 3, IDs: 6, IDColumn: "fid",
			},
		},
		"only dates are routine": {
			data: &datachange.Summary{
				Before: ten, After: ten,
				Columns: &datachange.ColumnChanges{Changed: map[string]int{"built": 1, "loaded": 2, "name": 3}},
			},
			want: &changelimit.Counts{Before: 10, After: 10, IDColumn: "fid", Columns: []changelimit.ColumnCount{
				{Name: "built", Changed: 1, Routine: 1}, {Name: "loaded", Changed: 2, Routine: 2}, {Name: "name", Changed: 3},
			}},
		},
	} {
		line := plans.Change{ID: "Homes", Data: test.data}
		plan, err := plans.Encode(plans.Plan{Risk: model.RiskLow, Modified: []plans.Change{line}})
		if err != nil {
			t.Fatal(err)
		}
		c := &fsm.Capture{Scope: tableOf(t, version{}).Scope(Read{Header: header}), Comparison: fsm.CaptureComparison{Plan: plan}}
		if !test.first {
			c.Base = "earlier"
		}
		want := map[string]changelimit.Counts{}
		if test.want != nil {
			want["homes"] = *test.want
		}
		if diff := cmp.Diff(want, CountsOf(c)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}
