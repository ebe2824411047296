package plans

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// OnlyNarrows reports whether some audience loses access to something between two models, and none gains any.
func OnlyNarrows(old, next *model.Model) bool {
	e := newExposureDiff(old, next, nil)
	return len(e.gains) == 0 && e.change.HasLoss()
}

// Narrowed returns the subjects of a plan whose change only narrows exposure, as Kind.Qualify names them.
func Narrowed(old, next *model.Model) map[string]bool {
	before := model.OrEmpty(old)
	after := model.OrEmpty(next)
	narrowed := map[string]bool{}
	add := func(kind Kind, id string) { narrowed[kind.Qualify(id)] = true }
	if after.Settings.Ogc.Private {
		add(KindSetting, model.AccessSetting)
	}
	services := byID(after.Services, serviceID)
	for i := range before.Services {
		was := &before.Services[i]
		if is := services[model.Fold(was.ID)]; is == nil || (is.Private && !was.Private && len(serviceFields(was, is)) == 1) {
			add(KindService, was.ID)
		}
	}
	gains := newExposureDiff(old, next, nil).gains
	later := model.LayersByID(after)
	pair := pairer(before, after)
	for was := range before.Layers() {
		if is := later[model.Fold(was.ID)]; is == nil || (gains[is.ID] == nil && pair(was, is).onlyHides()) {
			add(KindLayer, was.ID)
		}
	}
	return narrowed
}

// onlyHides reports whether a layer that gains nothing reads the same data, and differs in nothing of Medium risk or more
// but its access, its filter and the columns that it leaves out.
func (p DataPair) onlyHides() bool {
	if !p.sameTable() || p.OldSource.Options != p.NewSource.Options {
		return false
	}
	columns := datachange.DiffColumns(p.Before.Properties, p.After.Properties)
	if len(columns.Retyped) > 0 {
		return false
	}
	hidden := *p.Before
	hidden.Filter = p.After.Filter
	if p.After.Private && !p.Before.Private {
		hidden.Service = p.After.Service
	}
	p.Before = &hidden
	rules := ruleIndex()
	return !slices.ContainsFunc(p.layerFields(nil), func(c fieldChange) bool { return rules[ruleKey{KindLayer, c.rule}].Risk > model.RiskLow })
}

// WithdrawnGains lists the access that the waiting version would newly grant, but that the newest version does not.
// The list has one entry per layer and contains no filter text. active may be nil.
func WithdrawnGains(active, waiting, newest *model.Model) (list []string) {
	for _, gain := range newExposureDiff(active, waiting, nil).change.GainsWithheldBy(newest.Grants()) {
		list = append(list, fmt.Sprintf("%s (%s, for %s)", gain.Layer, columnsText(gain.Gained), audienceText(gain.Grant)))
	}
	return list
}
