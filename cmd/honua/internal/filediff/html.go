package filediff

import (
	"context"
	"io"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/reviewpage"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// WriteHTML compares the files, and writes the review page.
func (s *Selection) WriteHTML(ctx context.Context, w io.Writer, options Options) (*Report, error) {
	page := &reviewpage.Page{Title: "Changes of map data", Subtitle: s.From + " → " + s.To, Noun: "File"}
	report, err := s.Compare(ctx, options, func(file *File, review *compare.Review, remaining int) error {
		page.AddLayer(ctx, file.label(), review, remaining)
		return nil
	})
	if err != nil {
		return nil, err
	}
	page.Errors = report.Errors()
	page.Notices = report.Notices()
	if report.OtherFiles > 0 {
		page.Subtitle += oneLine(". Not examined: " + report.unexamined())
	}
	if err := page.EndSection("", report.asPlan()); err != nil {
		return nil, err
	}
	return report, page.Write(w)
}

// asPlan returns the report in the form that the console displays. The signs are its reasons.
func (r *Report) asPlan() plans.Plan {
	plan := plans.Plan{Risk: model.RiskLow}
	if r.Warning != "" {
		plan.Warnings = append(plan.Warnings, r.Warning)
	}
	// The text output replaces a folder's files with one entry. The HTML report keeps the files, because it draws a map
	// for each, and adds an entry with the folder's summary and the folder's own signs of a broken export.
	var entries []*File
	for _, folder := range r.Folders {
		entries = append(entries, &File{
			Path: folder.Path, Status: statusModified, Summary: folder.Summary, Data: &datachange.Summary{Signs: folder.Signs}, folder: folder,
		})
	}
	for _, f := range append(entries, byUrgency(r.changedTables())...) {
		item := plans.Item{Kind: plans.KindFile, ID: f.label(), Detail: f.Summary}
		switch {
		case f.Error != "":
		case f.Status == statusAdded:
			plan.Added = append(plan.Added, item)
		case f.Status == statusRemoved:
			plan.Removed = append(plan.Removed, item)
		default:
			item.ID = f.title()
			plan.Modified = append(plan.Modified, plans.Change{Item: item})
		}
		for _, sign := range f.signs() {
			message := sign.Message + " (" + signCode(sign) + ")"
			if !isRaised(sign) {
				plan.Warnings = append(plan.Warnings, oneLine(f.label()+": "+message))
				continue
			}
			plan.Risk = model.RiskHigh
			reason := plans.Reason{Code: sign.Code, Risk: plan.Risk, Subject: f.label(), Message: message}
			if !f.grouped { // the map has the rows of this file only
				reason.Rows = oneLine(sign.Rows)
			}
			plan.Reasons = append(plan.Reasons, reason)
		}
		for _, warning := range f.Warnings {
			plan.Warnings = append(plan.Warnings, oneLine(f.label()+": "+warning))
		}
	}
	return plan
}
