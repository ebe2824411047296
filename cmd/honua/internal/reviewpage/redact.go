package reviewpage

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// redacted returns a plan whose list of changes only counts the features of private layers, and names no unpublished
// column. Its reasons and warnings stay, because a reviewer has to learn what a change would disclose.
func (p Plan) redacted() plans.Plan {
	private := map[string]bool{}
	for _, grant := range slices.Concat(p.Before.Grants(), p.After.Grants()) {
		if !grant.IsPublic() {
			private[strings.ToLower(grant.Layer)] = true
		}
	}
	plan := p.WithoutFilters() // a filter may quote the very row that it hides
	for _, reason := range p.Reasons {
		if strings.Contains(reason.Code, "filter") {
			_, reason.Message, _ = strings.Cut(reason.Key, ": ") // the same without quotations
		}
		plan.Reasons = append(plan.Reasons, reason)
	}
	plan.Removed = slices.Clone(plan.Removed)
	for _, items := range [][]plans.Item{plan.Added, plan.Removed} {
		for i := range items {
			redact(&items[i], private)
		}
	}
	for i := range plan.Modified {
		redact(&plan.Modified[i].Item, private)
	}
	return plan
}

func redact(item *plans.Item, private map[string]bool) {
	isPrivate := item.Kind == plans.KindLayer && private[strings.ToLower(item.ID)]
	if isPrivate {
		item.Detail = ""
	}
	if item.Data == nil {
		return
	}
	data := *item.Data
	if isPrivate {
		data.Columns = &datachange.ColumnChanges{}
		data.Edited = data.Added + data.Removed + data.Moved + data.Changed // no clause accounts for rewritten columns any more
		data.StableIDColumn = ""
		data.ExtentBefore = nil
		data.ExtentAfter = nil
	} else if data.Columns != nil {
		data.Columns = new(*data.Columns)
		data.Columns.Unpublished = nil
	}
	item.Data = &data
}
