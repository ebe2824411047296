package admin

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

// I19: the API shows all that a stored plan says.
func TestPlanMessageIsWhole(t *testing.T) {
	data := &datachange.Summary{
		Added: 1, Removed: 2, Moved: 3, Changed: 4, Edited: 5, Renumbered: 6, Rounded: 7, LostGeometry: 8, Displaced: 9, Replaced: 10, Distance: 11,
		Before: new(12), After: new(13), Compared: true, Incomplete: true, Reason: "why", MatchedBy: datachange.MatchedByID, Risk: model.RiskHigh,
		ExtentBefore: []float64{1, 2, 3, 4}, ExtentAfter: []float64{2, 3, 4, 5},
		Reshaped: 18, MedianMove: 14, LargestMove: 15, Revealed: 16, StableIDColumn: "ref", StableIDGaps: 17, Signs: []datachange.Sign{{Code: "outliers", Message: "far", Status: "raised"}},
		Columns: &datachange.ColumnChanges{
			Added: []string{"phone"}, Removed: []string{"fax"}, Emptied: []string{"use"}, Unpublished: []string{"owner"}, Changed: map[string]int{"name": 2, "zip": 3},
			Renamed: []datachange.RenamedColumn{{From: "depth", To: "DEPTH"}}, Retyped: []datachange.RetypedColumn{{Name: "zip", From: "string", To: "integer"}},
		},
	}
	earlier := &datachange.Summary{Added: 1, Removed: 2, Moved: 4, Changed: 8, Compared: true} // as releases without columns stored it
	item := func(id string, data *datachange.Summary) plans.Item {
		return plans.Item{Kind: plans.KindLayer, ID: id, Service: "gis", File: id + ".yaml", Line: 3, Column: 5, Detail: "about " + id, Data: data}
	}
	got := planMessage(&fsm.Deployment{Environment: "production", PreviousCommit: "c1", Commit: "c2", Risk: fsm.Critical, EstimatedMs: 1001}, plans.Plan{
		Warnings: []string{"a warning"}, Migrations: []string{"a table"}, RiskReasons: []string{"a reason"},
		Reasons: []plans.Reason{{Code: "layer-removed", Risk: model.RiskHigh, Subject: "parks", Message: "gone"}}, OmittedReasons: 2,
		Added: []plans.Item{item("roads", nil)}, Removed: []plans.Item{item("parks", earlier)},
		Modified: []plans.Change{{
			Item: item("wells", data), Fields: []string{"access"}, Breaking: true, Values: []plans.FieldChange{{Field: "access", Before: "public", After: "private"}},
		}},
		Breaking: []plans.Breaking{
			{Kind: plans.KindLayer, ID: "parks", Reason: "gone"}, {Kind: plans.KindLayer, ID: "wells", Reason: "private"}, {Kind: plans.KindService, ID: "roads", Reason: "gone"},
		},
	})

	line := func(id string, data *pb.DataChange, reasons ...string) []*pb.PlanChange {
		return []*pb.PlanChange{{
			Kind: "Layer", Id: id, Service: "gis", File: id + ".yaml", Line: 3, Column: 5, Detail: "about " + id, Data: data, Breaking: len(reasons) > 0, Reasons: reasons,
		}}
	}
	want := &pb.Plan{
		Environment: "production", FromCommit: "c1", ToCommit: "c2", Risk: pb.RiskLevel_RISK_LEVEL_CRITICAL, EstimatedDurationSeconds: 2,
		Warnings: []string{"a warning"}, Migrations: []string{"a table"}, RiskReasons: []string{"a reason"},
		Reasons: []*pb.PlanReason{{Code: "layer-removed", Risk: pb.RiskLevel_RISK_LEVEL_HIGH, Subject: "parks", Message: "gone"}}, OmittedReasons: 2,
		Breaking: []string{"Layer parks: gone", "Layer wells: private", "Service roads: gone"},
		Added:    line("roads", nil),
		Removed: line("parks", &pb.DataChange{
			Added: 1, Removed: 2, Moved: 4, Changed: 8, Edited: 15, Compared: true, Summary: "1 added, 2 removed, 4 moved, 8 changed",
		}, "gone"),
		Modified: line("wells", &pb.DataChange{
			Added: 1, Removed: 2, Moved: 3, Changed: 4, Edited: 5, Renumbered: 6, Rounded: 7, LostGeometry: 8, Displaced: 9, Replaced: 10, Distance: 11,
			Before: new(uint64(12)), After: new(uint64(13)), Compared: true, Incomplete: true, Reason: "why", MatchedBy: "id", Risk: pb.RiskLevel_RISK_LEVEL_HIGH,
			ExtentBefore: []float64{1, 2, 3, 4}, ExtentAfter: []float64{2, 3, 4, 5}, Summary: data.String(),
			Reshaped: 18, MedianMove: 14, LargestMove: 15, Revealed: 16, StableIdColumn: "ref", StableIdGaps: 17, Signs: []*pb.ExportSign{{Code: "outliers", Message: "far", Status: "raised"}},
			Columns: &pb.ColumnChanges{
				Added: []string{"phone"}, Removed: []string{"fax"}, Emptied: []string{"use"}, Unpublished: []string{"owner"}, Changed: map[string]uint64{"name": 2, "zip": 3},
				Renamed: []*pb.ColumnChanges_Renamed{{From: "depth", To: "DEPTH"}}, Retyped: []*pb.ColumnChanges_Retyped{{Name: "zip", From: "string", To: "integer"}},
			},
		}, "private"),
	}
	want.Modified[0].Fields = []string{"access"}
	want.Modified[0].Values = []*pb.FieldChange{{Field: "access", Before: "public", After: "private"}}
	if diff := cmp.Diff(want, got, protocmp.Transform()); diff != "" {
		t.Error(diff)
	}
}

// The plans of rollbacks and comparisons are not stored, so nothing else limits them.
func TestPlanMessageLimitsReasons(t *testing.T) {
	m := planning.Message(plans.Plan{Reasons: make([]plans.Reason, 10_000)})
	if len(m.GetReasons()) != 100 || m.GetOmittedReasons() != 9900 {
		t.Errorf("%d reasons, %d omitted", len(m.GetReasons()), m.GetOmittedReasons())
	}
}

func TestCommitsOfAPlan(t *testing.T) {
	a := serve(t)
	var all []*fsm.Deployment
	for _, word := range []string{"a", "b", "c"} {
		id := a.node.Create("production", word)
		all = append(all, &fsm.Deployment{ID: id})
	}
	for i, d := range all {
		all[i] = a.state().Deployment(d.ID)
		all[i].PreviousCommit = "base"
		all[i].Commit = fmt.Sprint("c", i)
		all[i].Message = fmt.Sprintf("subject %d\n\nbody", i)
	}
	commits := func(plan plans.Plan) *pb.PlanDeploymentResponse {
		return &pb.PlanDeploymentResponse{Commits: commitMessages(a.state(), all[2], plan)}
	}
	prototest.Equal(t, commits(plans.Plan{Commits: []plans.PlannedCommit{{Commit: "c9", Author: "Grace", Message: "m"}}}), `commits { commit: "c9" author: "Grace" message: "m" }`)

	// The plan of an earlier release has no commits: those of the deployments that it replaced are shown.
	const (
		c2 = `commits { commit: "c2" author: "Ada" message: "subject 2" }`
		c1 = `commits { commit: "c1" author: "Ada" message: "subject 1" }`
	)
	prototest.Equal(t, commits(plans.Plan{}), c2+c1+`commits { commit: "c0" author: "Ada" message: "subject 0" }`)
	all[0].PreviousCommit = "another"
	prototest.Equal(t, commits(plans.Plan{}), c2+c1)
	all[1].SupersededBy = ""
	prototest.Equal(t, commits(plans.Plan{}), c2)
	all[2].PreviousCommit = ""
	prototest.Equal(t, commits(plans.Plan{}), ``)
}
