package plans

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// LayerData is the change of the data of one layer.
type LayerData struct {
	Layer  *model.Layer
	Change datachange.Summary
	// Replaced means that the layer reads a file of the repository both before and after.
	Replaced bool
	// SameData means that the layer reads the same data as before. It is in the plan only if readers get something else.
	SameData bool
	// Listed means that the layer lists its columns both before and after, so that Diff has judged them.
	Listed bool
	// Columns are those that a new layer publishes.
	Columns []string
	// Problems are what is wrong with the new data. An error means that no node can serve them.
	Problems []model.Problem
	// EarlierProblems are those of the old data, at the position of the new layer. They are set only if there are Problems.
	EarlierProblems []model.Problem
	// FailedChecks describe the checks with the severity Warning that fail. They are among the Problems too.
	FailedChecks []string
	// Failure says why a comparison did not finish, unless the layer is too large for one.
	Failure string
	// Expected are the codes of the signs that the layer expects. A Feed also expects the feedSigns.
	Expected []string
	Feed     bool
	// Counts are the numbers of removed, added, moved and changed features that are checked against change limits. When
	// new data replaces existing data, Counts is set if the layer is captured or has change limits. For a layer's first
	// data, Counts is set only if the layer has changeLimits.bounds.
	Counts *changelimit.Counts
	// History has the counts and risk reasons of the layer's published captures, newest first. Honua uses them to suggest
	// change limits. History is set only for captured layers.
	History []changelimit.Record
	// LimitsBefore are the change limits of the old layer. They apply beside those of Layer, so a commit cannot excuse itself.
	LimitsBefore changelimit.Set
	// Unlimited means that no change limit judges this change.
	Unlimited bool
	// Table is set if the layer reads a database.
	Table *TableData
	// NewRules say what readers get differently because of a newer dialect, beside what Change shows.
	NewRules []string
	// ImportError is why this machine could not import the new data, although they may be valid.
	ImportError error
}

// namesColumns reports whether the change names the same columns as the lists of the layer do. l may be nil.
func (l *LayerData) namesColumns() bool { return l != nil && l.Listed && l.Change.Columns != nil }

// AddData adds the changes of data to the lines of their layers, with their risks. A layer that changes in nothing else gets
// a line.
func (p *Plan) AddData(changes []LayerData) {
	changes = slices.Clone(changes)
	for i := range changes {
		changes[i].Change.Signs = changes[i].judgedSigns()
	}
	p.addDataLines(slices.DeleteFunc(slices.Clone(changes), func(c LayerData) bool { return c.SameData && c.Change.Empty() }))
	p.judgeData(changes)
}

func (p *Plan) addDataLines(changes []LayerData) {
	lines := make(map[string]*LayerData, len(changes))
	for i := range changes {
		lines[model.Fold(changes[i].Layer.ID)] = &changes[i]
	}
	take := func(item *Item) bool {
		if item.Kind != KindLayer || lines[model.Fold(item.ID)] == nil {
			return false
		}
		data := lines[model.Fold(item.ID)]
		item.Data = &data.Change
		delete(lines, model.Fold(item.ID))
		return true
	}
	for i := range p.Added {
		take(&p.Added[i])
	}
	for i := range p.Removed {
		take(&p.Removed[i])
	}
	place := 0 // after the last line of a service or layer
	for i := range p.Modified {
		line := &p.Modified[i]
		if data := lines[model.Fold(line.ID)]; data.namesColumns() && line.Kind == KindLayer && !slices.ContainsFunc(line.Fields, isExposureField) {
			line.Detail = "" // the data name the same columns
		}
		if take(&line.Item) {
			line.Fields = append(line.Fields, changeFeatures)
		}
		if line.Kind == KindService || line.Kind == KindLayer {
			place = i + 1
		}
	}
	var own []Change
	for i := range changes {
		if layer := changes[i].Layer; lines[model.Fold(layer.ID)] != nil {
			line := Change{Item: layerSubject(layer).item(), Fields: []string{changeFeatures}}
			take(&line.Item)
			own = append(own, line)
		}
	}
	p.Modified = slices.Insert(p.Modified, place, own...)
}

// judgeData raises the risk to the highest that a change of data has. Its reasons come before others.
func (p *Plan) judgeData(changes []LayerData) {
	d := differ{rules: ruleIndex(), plan: *p}
	breaking := map[string]bool{}
	for _, c := range changes {
		s := layerSubject(c.Layer)
		first := len(d.plan.Reasons)
		d.signs(s, c.Change.Signs)
		d.limits(s, &c)
		d.raise(s, model.ReasonFeaturesRemoved, c.Change.Risk, lossText(c.Change))
		if c.Failure != "" { // no setting excuses this
			d.raise(s, model.ReasonComparisonFailed, model.RiskHigh, "nobody knows what changes: "+c.Failure)
		}
		for _, summary := range c.FailedChecks {
			d.raise(s, reasonCheckFailed, model.RiskHigh, summary)
		}
		if c.Table != nil {
			d.keyByCode(first)
		}
		if c.Replaced && c.Change.Columns == nil && len(c.Layer.Properties) == 0 {
			d.judge(s, changeUnlistedColumn, "nobody knows which columns are new")
		}
		if c.Listed {
			continue
		}
		for _, change := range columnRisks(c.Change.Columns, len(c.Layer.Properties) > 0) {
			breaking[s.id] = d.judge(s, change.rule, change.detail) || breaking[s.id]
		}
	}
	for i, line := range d.plan.Modified {
		d.plan.Modified[i].Breaking = line.Breaking || (line.Kind == KindLayer && breaking[line.ID])
	}
	d.extend(p)
}

// lossText says how many features are removed, as far as that is known.
func lossText(c datachange.Summary) string {
	switch {
	case c.Before == nil || (!c.Compared && (c.After == nil || (c.Estimated && *c.After >= *c.Before))):
		return "nobody knows how many features are removed"
	case c.LostGeometry > 0:
		return fmt.Sprintf("%s of %s features are removed or lose their geometry", quantity.Number(c.Removed+c.LostGeometry), quantity.Number(*c.Before))
	case c.Compared:
		return fmt.Sprintf("%s of %s features are removed", quantity.Number(c.Removed), quantity.Number(*c.Before))
	}
	return fmt.Sprintf("at least %s of %s features are removed", quantity.Number(*c.Before-*c.After), quantity.Number(*c.Before))
}
