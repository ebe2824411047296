package view

import (
	"time"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// NewPlan converts a plan from the API to the type that offline commands use, so that both print the same.
func NewPlan(p *pb.Plan) plans.Plan {
	plan := plans.Plan{
		Environment: p.GetEnvironment(), FromCommit: p.GetFromCommit(), ToCommit: p.GetToCommit(),
		Warnings: p.GetWarnings(), Migrations: texts(p.GetMigrations()), RiskReasons: texts(p.GetRiskReasons()),
		ExistingWarnings:         p.GetExistingWarnings(),
		EstimatedDurationSeconds: int(p.GetEstimatedDurationSeconds()),
		Reasons:                  each(p.GetReasons(), planReason), OmittedReasons: int(p.GetOmittedReasons()),
	}
	plan.Risk = riskOf(p.GetRisk())
	plan.Suggestions = suggestions(p.GetSuggestions())
	item := func(c *pb.PlanChange) plans.Item {
		return plans.Item{
			Kind: plans.Kind(c.GetKind()), ID: c.GetId(), Service: c.GetService(),
			File: c.GetFile(), Line: int(c.GetLine()), Column: int(c.GetColumn()), Data: dataChange(c.GetData()), Detail: c.GetDetail(),
		}
	}
	plan.Added = each(p.GetAdded(), item)
	plan.Removed = each(p.GetRemoved(), item)
	plan.Modified = each(p.GetModified(), func(c *pb.PlanChange) plans.Change {
		change := plans.Change{Item: item(c), Fields: texts(c.GetFields()), Breaking: c.GetBreaking()}
		for _, v := range c.GetValues() {
			change.Values = append(change.Values, plans.FieldChange{Field: v.GetField(), Before: v.GetBefore(), After: v.GetAfter()})
		}
		return change
	})
	for _, list := range [][]*pb.PlanChange{p.GetAdded(), p.GetModified(), p.GetRemoved()} {
		for _, c := range list {
			if c.GetBreaking() {
				plan.Breaking = append(plan.Breaking, breaking(c)...)
			}
		}
	}
	return plan
}

func planReason(r *pb.PlanReason) plans.Reason {
	return plans.Reason{
		Code: r.GetCode(), Risk: max(riskOf(r.GetRisk()), model.RiskLow),
		Subject: r.GetSubject(), Message: r.GetMessage(), Rows: r.GetRows(),
	}
}

func breaking(c *pb.PlanChange) []plans.Breaking {
	return each(c.GetReasons(), func(reason string) plans.Breaking {
		return plans.Breaking{Kind: plans.Kind(c.GetKind()), ID: c.GetId(), Reason: reason}
	})
}

// riskOf returns a level, or 0 if it is unknown or missing.
func riskOf(level pb.RiskLevel) model.Risk {
	risk, err := model.ParseRisk(Name(level))
	if err != nil {
		return 0
	}
	return risk
}

func dataChange(c *pb.DataChange) *datachange.Summary {
	if c == nil {
		return nil
	}
	count := func(n *uint64) *int {
		if n == nil {
			return nil
		}
		known := int(*n)
		return &known
	}
	var profiledAt time.Time
	if at := c.GetProfiledAt(); at != nil {
		profiledAt = at.AsTime()
	}
	return &datachange.Summary{
		Added: int(c.GetAdded()), Removed: int(c.GetRemoved()), Moved: int(c.GetMoved()), Changed: int(c.GetChanged()),
		Before: count(c.Before), After: count(c.After), Compared: c.GetCompared(), Reason: c.GetReason(),
		ExtentBefore: c.GetExtentBefore(), ExtentAfter: c.GetExtentAfter(), Risk: riskOf(c.GetRisk()),
		Edited: int(c.GetEdited()), Renumbered: int(c.GetRenumbered()), Rounded: int(c.GetRounded()), LostGeometry: int(c.GetLostGeometry()),
		GainedGeometry: int(c.GetGainedGeometry()), Columns: columnChanges(c.GetColumns()), MatchedBy: c.GetMatchedBy(),
		Displaced: int(c.GetDisplaced()), Distance: c.GetDistance(), Replaced: int(c.GetReplaced()), Incomplete: c.GetIncomplete(),
		Reshaped: int(c.GetReshaped()), MedianMove: c.GetMedianMove(), LargestMove: c.GetLargestMove(), Revealed: int(c.GetRevealed()),
		StableIDColumn: c.GetStableIdColumn(), StableIDGaps: int(c.GetStableIdGaps()),
		ProfiledAt: profiledAt, WholeTable: c.GetWholeTable(), Estimated: c.GetEstimated(),
		Signs: each(c.GetSigns(), func(s *pb.ExportSign) datachange.Sign {
			return datachange.Sign{Code: s.GetCode(), Message: s.GetMessage(), Status: s.GetStatus(), Rows: s.GetRows(), Column: s.GetColumn()}
		}),
	}
}

func columnChanges(m *pb.ColumnChanges) *datachange.ColumnChanges {
	if m == nil {
		return nil
	}
	c := &datachange.ColumnChanges{Added: m.GetAdded(), Removed: m.GetRemoved(), Emptied: m.GetEmptied(), Unpublished: m.GetUnpublished(), Changed: map[string]int{}}
	for _, r := range m.GetRenamed() {
		c.Renamed = append(c.Renamed, datachange.RenamedColumn{From: r.GetFrom(), To: r.GetTo()})
	}
	for _, r := range m.GetRetyped() {
		c.Retyped = append(c.Retyped, datachange.RetypedColumn{Name: r.GetName(), From: r.GetFrom(), To: r.GetTo()})
	}
	for name, count := range m.GetChanged() {
		c.Changed[name] = int(count)
	}
	return c
}

func suggestions(messages []*pb.PlanSuggestion) (list []plans.Suggestion) {
	for _, s := range messages {
		list = append(list, plans.Suggestion{Place: s.GetPlace(), Lines: s.GetLines(), Notes: s.GetNotes()})
	}
	return list
}
