package reviewpage

import (
	"context"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/exposure"
)

// Plan is the plan of one environment, with the models that it compares. Either may be nil.
type Plan struct {
	plans.Plan
	Before, After *model.Model
}

// AddPlans adds a section for each plan, with maps of the files that are public both before and after.
func (p *Page) AddPlans(ctx context.Context, indexes *dataset.Cache, all []Plan) error {
	remaining := 0
	for _, plan := range all {
		remaining += len(plans.DataPairs(plan.Before, plan.After))
	}
	for _, plan := range all {
		restricted := restrictedLayers(plan.Before, plan.After)
		for _, pair := range plans.ChangedLayers(plan.Before, plan.After) {
			id := pair.Layer().ID
			if reason := whyUnmapped(pair, restricted); reason != "" {
				p.addWithoutMap(id, reason)
			} else if err := p.addPair(ctx, indexes, pair, remaining); err != nil {
				p.addWithoutMap(id, "one of its versions cannot be read") // the plan has the cause
			}
			if pair.Old.SHA256 != "" || pair.New.SHA256 != "" {
				remaining--
			}
		}
		if err := p.EndSection(plan.Environment, plan.redacted()); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (p *Page) addWithoutMap(id, reason string) {
	if len(p.open.Layers) >= maxLayers {
		p.open.unmapped++
		return
	}
	note := "The features of " + id + " are left out, because " + reason + "."
	p.open.Layers = append(p.open.Layers, layer{ID: id, Notes: []string{note}})
}

// restrictedLayers returns the lower-case ids of the layers that begin or cease to show what another layer withholds, as
// when a private layer is renamed and made public.
func restrictedLayers(before, after *model.Model) map[string]bool {
	old := before.Grants()
	next := after.Grants()
	restricted := map[string]bool{}
	for _, gain := range slices.Concat(exposure.NewChange(old, next, nil).Gains(), exposure.NewChange(next, old, nil).Gains()) {
		if gain.Private != nil || gain.Withholder != nil {
			restricted[strings.ToLower(gain.Layer)] = true
		}
	}
	return restricted
}

// whyUnmapped says why the page must not have the features of a layer, or cannot. It returns "" for the others.
func whyUnmapped(p plans.DataPair, restricted map[string]bool) string {
	switch {
	case p.Before != nil && p.Before.Private, p.After != nil && p.After.Private:
		return "it is private before or after this change"
	case p.Before != nil && p.Old.SHA256 == "", p.After != nil && p.New.SHA256 == "":
		return "they are not in the repository"
	case restricted[strings.ToLower(p.Layer().ID)]:
		return "another layer hides some of them"
	case readsOtherCoordinates(p):
		return "their positions come from other columns, which may be hidden"
	}
	return ""
}

func readsOtherCoordinates(p plans.DataPair) bool {
	if p.OldSource == nil || p.NewSource == nil || p.OldSource.Type != p.NewSource.Type {
		return false
	}
	old := p.OldSource.Options
	next := p.NewSource.Options
	return old.X != next.X || old.Y != next.Y || old.WKT != next.WKT || old.Records != next.Records
}

func (p *Page) addPair(ctx context.Context, indexes *dataset.Cache, pair plans.DataPair, remaining int) (err error) {
	before := compare.ReviewSide{Layer: pair.Before}
	after := compare.ReviewSide{Layer: pair.After}
	if pair.Before != nil {
		before.Index, err = indexes.Open(ctx, dataset.SpecOf(*pair.OldSource, pair.Before))
		if err != nil {
			return err
		}
		defer before.Index.Close()
	}
	if pair.After != nil {
		after.Index, err = indexes.Open(ctx, dataset.SpecOf(*pair.NewSource, pair.After))
		if err != nil {
			return err
		}
		defer after.Index.Close()
	}
	return compare.WithReview(ctx, before, after, func(review *compare.Review) error {
		p.AddLayer(ctx, pair.Layer().ID, review, remaining)
		return nil
	})
}
