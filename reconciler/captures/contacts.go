package captures

import (
	"context"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// takeContactSigns replaces the "contact-details" findings in l.change with one for each column that newly exposes
// contact details, such as phone numbers. Call it if the new rows were not compared with exactly what readers get now,
// for example because there is no earlier capture. `alone` is the result of checking the new rows without a comparison,
// so it flags every column with contact details, whether or not readers already get them.
func (l *layerComparison) takeContactSigns(ctx context.Context, alone plans.LayerData) {
	gained := contactSigns(alone)
	if len(gained) > 0 {
		known := l.knownContactColumns(ctx)
		gained = slices.DeleteFunc(gained, func(sign datachange.Sign) bool { return slices.Contains(known, sign.Column) })
	}
	others := slices.DeleteFunc(slices.Clone(l.change.Change.Signs), datachange.Sign.IsContactDetails)
	l.change.Change.Signs = append(others, gained...)
}

func contactSigns(data plans.LayerData) []datachange.Sign {
	return slices.DeleteFunc(slices.Clone(data.Change.Signs), func(sign datachange.Sign) bool { return !sign.IsContactDetails() })
}

// knownContactColumns returns the columns in which the layer's readers get contact details already.
func (l *layerComparison) knownContactColumns(ctx context.Context) (columns []string) {
	add := func(table *capture.Table, layer *model.Layer, from *fsm.Capture) {
		if from == nil || !layer.ReadersInclude(l.layer) {
			return
		}
		unchecked := *layer
		unchecked.Checks = nil
		for _, sign := range contactSigns(l.models(ctx, nil, table.Model(l.on.environment, capture.FileOf(from), &unchecked))) {
			columns = append(columns, sign.Column)
		}
	}
	if l.servedBy != nil {
		add(l.servedBy, l.old, l.served)
		if l.base != l.served { // readers had the rows of base until a rollback
			add(l.servedBy, l.old, l.base)
		}
	}
	if table := capture.Named(l.on.active, l.on.Name); table != nil {
		for _, other := range table.Layers {
			if other != l.old && (other.Filter == "" || other.Filter == l.layer.Filter) {
				add(table, other, l.state.Capture(l.on.record(l.state).Published()))
			}
		}
	}
	return append(columns, l.liveColumns()...)
}

// liveColumns handles a layer that switches from a live table to captures. It returns the columns that readers already
// get from the live table. It returns nil if there is no such switch, or if the new layer shows other rows or has new
// readers.
func (l *layerComparison) liveColumns() []string {
	active := l.state.Environment(l.on.environment).Active
	if l.servedBy != nil || active == nil {
		return nil
	}
	version, err := l.config.Versions.Stored(l.state, l.on.environment, active.Digest)
	if err != nil {
		return nil // when in doubt, keep the sign
	}
	live, found := version.Model.Restricted(l.state.Restrictions(l.on.environment)).Layer(l.layer.ID)
	sameRows := strings.EqualFold(live.Table, l.layer.Table) && (live.Filter == "" || live.Filter == l.layer.Filter)
	if !found || !sameRows || !live.ReadersInclude(l.layer) {
		return nil
	}
	return append(model.PropertyNames(l.rows.Header.Published(&live)), live.IDColumn)
}
