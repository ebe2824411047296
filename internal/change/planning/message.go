package planning

import (
	"fmt"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Message returns a plan as the API sends it, and as the console reads it.
func Message(plan plans.Plan) *pb.Plan {
	m := &pb.Plan{
		Warnings: plan.Warnings, Environment: plan.Environment, FromCommit: plan.FromCommit, ToCommit: plan.ToCommit,
		Risk: pb.RiskLevel(plan.Risk), Migrations: plan.Migrations, RiskReasons: plan.RiskReasons,
		ExistingWarnings: plan.ExistingWarnings,
	}
	plan = plan.LimitReasons(plans.MaxReasons)
	m.OmittedReasons = uint64(plan.OmittedReasons)
	for _, r := range plan.Reasons {
		m.Reasons = append(m.Reasons, &pb.PlanReason{Code: r.Code, Risk: pb.RiskLevel(r.Risk), Subject: r.Subject, Message: r.Message, Rows: r.Rows})
	}
	m.Suggestions = SuggestionMessages(plan.Suggestions)
	reasons := map[string][]string{}
	for _, b := range plan.Breaking {
		m.Breaking = append(m.Breaking, fmt.Sprintf("%s %s: %s", b.Kind, b.ID, b.Reason))
		key := changeKey(string(b.Kind), b.ID)
		reasons[key] = append(reasons[key], b.Reason)
	}
	m.Added = itemMessages(plan.Added, reasons)
	m.Removed = itemMessages(plan.Removed, reasons)
	for _, c := range plan.Modified {
		why := reasons[changeKey(string(c.Kind), c.ID)]
		m.Modified = append(m.Modified, &pb.PlanChange{
			Kind: string(c.Kind), Id: c.ID, Service: c.Service, File: c.File, Fields: c.Fields,
			Breaking: c.Breaking, Reasons: why, Line: uint32(c.Line), Column: uint32(c.Column), Data: dataMessage(c.Data),
			Detail: c.Detail, Values: fieldMessages(c.Values),
		})
	}
	return m
}

func itemMessages(items []plans.Item, reasons map[string][]string) []*pb.PlanChange {
	var messages []*pb.PlanChange
	for _, i := range items {
		why := reasons[changeKey(string(i.Kind), i.ID)]
		messages = append(messages, &pb.PlanChange{
			Kind: string(i.Kind), Id: i.ID, Service: i.Service, File: i.File, Breaking: len(why) > 0, Reasons: why,
			Line: uint32(i.Line), Column: uint32(i.Column), Data: dataMessage(i.Data), Detail: i.Detail,
		})
	}
	return messages
}

func dataMessage(c *datachange.Summary) *pb.DataChange {
	if c == nil {
		return nil
	}
	edited := c.Edited
	if c.Columns == nil { // the plan of an earlier release
		edited = c.Added + c.Removed + c.Moved + c.Changed
	}
	var profiledAt *timestamppb.Timestamp
	if !c.ProfiledAt.IsZero() {
		profiledAt = timestamppb.New(c.ProfiledAt)
	}
	return &pb.DataChange{
		Added: uint64(c.Added), Removed: uint64(c.Removed), Moved: uint64(c.Moved), Changed: uint64(c.Changed),
		Before: known(c.Before), After: known(c.After), Compared: c.Compared, Reason: c.Reason,
		ExtentBefore: c.ExtentBefore, ExtentAfter: c.ExtentAfter, Risk: pb.RiskLevel(c.Risk), Summary: c.String(),
		Edited: uint64(edited), Renumbered: uint64(c.Renumbered), Rounded: uint64(c.Rounded), LostGeometry: uint64(c.LostGeometry),
		GainedGeometry: uint64(c.GainedGeometry), Columns: columnsMessage(c.Columns), MatchedBy: c.MatchedBy,
		Displaced: uint64(c.Displaced), Distance: c.Distance, Replaced: uint64(c.Replaced), Incomplete: c.Incomplete,
		Reshaped: uint64(c.Reshaped), MedianMove: c.MedianMove, LargestMove: c.LargestMove, Revealed: uint64(c.Revealed), Signs: signMessages(c.Signs),
		StableIdColumn: c.StableIDColumn, StableIdGaps: uint64(c.StableIDGaps),
		ProfiledAt: profiledAt, WholeTable: c.WholeTable, Estimated: c.Estimated,
	}
}

// SuggestionMessages converts suggestions to their protobuf messages.
func SuggestionMessages(suggestions []plans.Suggestion) (list []*pb.PlanSuggestion) {
	for _, s := range suggestions {
		list = append(list, &pb.PlanSuggestion{Place: s.Place, Lines: s.Lines, Notes: s.Notes})
	}
	return list
}

func signMessages(signs []datachange.Sign) (list []*pb.ExportSign) {
	for _, s := range signs {
		list = append(list, &pb.ExportSign{Code: s.Code, Message: s.Message, Status: s.Status, Rows: s.Rows, Column: s.Column})
	}
	return list
}

func columnsMessage(c *datachange.ColumnChanges) *pb.ColumnChanges {
	if c == nil {
		return nil
	}
	m := &pb.ColumnChanges{Added: c.Added, Removed: c.Removed, Emptied: c.Emptied, Unpublished: c.Unpublished, Changed: map[string]uint64{}}
	for _, r := range c.Renamed {
		m.Renamed = append(m.Renamed, &pb.ColumnChanges_Renamed{From: r.From, To: r.To})
	}
	for _, r := range c.Retyped {
		m.Retyped = append(m.Retyped, &pb.ColumnChanges_Retyped{Name: r.Name, From: r.From, To: r.To})
	}
	for name, count := range c.Changed {
		m.Changed[name] = uint64(count)
	}
	return m
}

func fieldMessages(values []plans.FieldChange) (list []*pb.FieldChange) {
	for _, v := range values {
		list = append(list, &pb.FieldChange{Field: v.Field, Before: v.Before, After: v.After})
	}
	return list
}

// known returns a count that may be unknown.
func known(count *int) *uint64 {
	if count == nil {
		return nil
	}
	return new(uint64(*count))
}

func changeKey(kind, id string) string { return kind + "\x00" + id }
