package filediff

import (
	"context"
	"io"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/reviewpage"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry/compare"
)

// WriteHTML compares the files, and writes the review page.
func (s *Selection) WriteHTML(ctx context.Context, w io.Writer, options layeredit.Options) (*Report, error) {
	page := &reviewpage.Page{Title: "Changes of map data", Subtitle: s.From + " → " + s.To, Noun: "File"}
	report, err := s.Compare(ctx, options, func(file *File, review *compare.Review, remaining int) error {
		page.AddLayer(file.Path, review, remaining)
		return nil
	})
	if err != nil {
		return nil, err
	}
	page.Errors = report.Errors()
	if err := page.EndSection("", report.asPlan()); err != nil {
		return nil, err
	}
	return report, page.Write(w)
}

// asPlan returns the report in the form that the console displays. The signs are its reasons.
func (r *Report) asPlan() catalog.Plan {
	plan := catalog.Plan{Risk: catalog.RiskLow, Warnings: r.Notices()}
	for _, f := range r.byUrgency() {
		item := catalog.Item{Kind: catalog.KindFile, ID: f.Path, Detail: f.Summary}
		switch {
		case f.Error != "":
		case f.Status == statusAdded:
			plan.Added = append(plan.Added, item)
		case f.Status == statusRemoved:
			plan.Removed = append(plan.Removed, item)
		default:
			item.ID = f.title()
			plan.Modified = append(plan.Modified, catalog.Change{Item: item})
		}
		for _, sign := range f.signs() {
			plan.Risk = catalog.RiskHigh
			plan.Reasons = append(plan.Reasons, catalog.Reason{
				Code: sign.Code, Risk: plan.Risk, Subject: f.Path, Message: sign.Message + " (" + sign.Code + ")", Rows: oneLine(sign.Rows),
			})
		}
		for _, warning := range f.Warnings {
			plan.Warnings = append(plan.Warnings, oneLine(f.Path+": "+warning))
		}
	}
	return plan
}
