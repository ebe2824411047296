package view

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The change of a layer's data reads the same from the API as offline.
func TestPlanHasTheData(t *testing.T) {
	plan := NewPlan(&pb.Plan{
		RiskReasons: []string{"why"},
		Modified: []*pb.PlanChange{{Kind: "Layer", Id: "trees", Data: &pb.DataChange{
			Added: 1, Removed: 9, Moved: 3, Changed: 4, Before: proto.Uint64(10), After: proto.Uint64(2), Compared: true, Risk: pb.RiskLevel_RISK_LEVEL_HIGH,
			MedianMove: 3, LargestMove: 40, Revealed: 1, Renumbered: 1, StableIdColumn: "ref", StableIdGaps: 2,
			Signs: []*pb.ExportSign{{Code: "count-dropped", Status: "expected"}, {Code: "outliers", Status: "raised"}},
		}}},
		Removed: []*pb.PlanChange{{Kind: "Layer", Id: "shrubs", Data: &pb.DataChange{Reason: "too many", ExtentAfter: []float64{1, 2, 3, 4}, After: proto.Uint64(0)}}},
		Added:   []*pb.PlanChange{{Kind: "Layer", Id: "parks"}},
	})
	const want = "1 added, 9 removed, 3 moved (median 3 m, up to 40 m), 4 changed, of 10; 1 hidden row becomes visible; " +
		"1 feature id changes, so links to this feature break (ref is stable: fix its 2 missing or repeated values, and set idColumn: ref); expectedChanges: count-dropped"
	if got := plan.Modified[0].Data.String(); got != want {
		t.Errorf("%q, not %q", got, want)
	}
	if got := plan.Removed[0].Data.String(); got != "0 features after (in the box 1, 2, 3, 4); too many" {
		t.Errorf("the removed layer has %q", got)
	}
	if plan.Added[0].Data != nil || len(plan.RiskReasons) != 1 {
		t.Errorf("%+v", plan)
	}
}

func TestPlanHasReasons(t *testing.T) {
	const high = pb.RiskLevel_RISK_LEVEL_HIGH
	plan := &pb.Plan{Risk: high, OmittedReasons: 3, Reasons: []*pb.PlanReason{{Code: "layer-removed", Risk: high, Subject: "roads", Message: "gone"}}}
	want := []plans.Reason{{Code: "layer-removed", Risk: model.RiskHigh, Subject: "roads", Message: "gone"}}
	if got := NewPlan(plan); !slices.Equal(got.Reasons, want) || got.OmittedReasons != 3 {
		t.Errorf("%+v, %d omitted", got.Reasons, got.OmittedReasons)
	}
}
