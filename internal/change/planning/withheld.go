package planning

import (
	"context"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/model"
)

// maxWithheldBytes limits the entries of one environment in a command.
const maxWithheldBytes = 64 << 10

// FileColumns returns the columns of a layer's files in the repository. known is false if they cannot be read now.
type FileColumns func(spec dataset.Spec) (names []string, known bool)

// ImportedColumns looks at the files that a node has imported, and waits for none. indexes may be nil.
func ImportedColumns(indexes *dataset.Cache) FileColumns {
	return func(spec dataset.Spec) ([]string, bool) {
		if indexes == nil {
			return nil, false
		}
		return columnsOfIndex(indexes.OpenImported(spec))
	}
}

// ImportColumns is like ImportedColumns, but imports files if necessary.
func ImportColumns(ctx context.Context, indexes *dataset.Cache) FileColumns {
	return func(spec dataset.Spec) ([]string, bool) {
		if indexes == nil {
			return nil, false
		}
		x, _ := indexes.Open(ctx, spec) // a layer whose columns are unknown stays private
		return columnsOfIndex(x)
	}
}

func columnsOfIndex(x *index.Index) ([]string, bool) {
	if x == nil {
		return nil, false
	}
	defer x.Close()
	return model.PropertyNames(x.Columns()), true
}

// GoingBack decides what an environment withholds when it returns to an older version (I40).
type GoingBack struct {
	State       *fsm.State
	Environment *fsm.Environment
	// Versions may be nil. Without Files, the columns of files are unknown.
	Versions *Versions
	Files    FileColumns
}

// To returns what a version shows that readers cannot see now. A version that cannot be read shows nothing.
func (g GoingBack) To(target *model.Model) []plans.Withheld {
	env := g.Environment
	active, _ := g.Versions.Stored(g.State, env.Name, env.Base().Digest)
	restrictions := KeptRestrictions(g.State, env.Name)
	withheld := model.WithheldIn(restrictions)
	seen := model.OrEmpty(active.Model).Restricted(restrictions).MapLayers(func(l *model.Layer) { *l = *withheld.Apply(l) })
	return g.Compare(target, seen)
}

// Compare returns what target shows and seen does not.
func (g GoingBack) Compare(target, seen *model.Model) []plans.Withheld {
	withheld := plans.WithheldFrom(target, seen, g.columns)
	if !g.State.FormatEnabled(format.GoingBack) { // nodes of the previous release cannot leave out a column
		for i := range withheld {
			withheld[i].Columns = nil
		}
	}
	return withheld
}

// columns returns those of a layer's files, or those that the cluster has recorded for its live source.
func (g GoingBack) columns(source *model.DataSource, layer *model.Layer) (names []string, known bool) {
	if len(source.Files) > 0 {
		if g.Files == nil {
			return nil, false
		}
		return g.Files(dataset.SpecOf(*source, layer))
	}
	if rows := g.State.LayerRows(g.Environment.Name, layer.ID); rows != nil {
		for _, recorded := range rows.FixedColumns {
			if recorded.Table == source.TableKey(layer) {
				return recorded.Columns, true
			}
		}
	}
	return nil, false
}

// EncodeWithheld returns the entries of fsm.Environment.HiddenLayers. If they do not fit into a command, all layers stay private.
func EncodeWithheld(withheld []plans.Withheld) (entries []string) {
	for _, w := range withheld {
		if len(w.Columns) == 0 {
			entries = append(entries, w.Layer)
		}
		for _, column := range w.Columns {
			entries = append(entries, w.Layer+fsm.ColumnSeparator+column)
		}
	}
	if len(strings.Join(entries, " ")) > maxWithheldBytes {
		return []string{fsm.AllLayers}
	}
	return entries
}

// WithheldIn returns what an environment withholds now, sorted by layer. env may be nil.
func WithheldIn(env *fsm.Environment) (withheld []plans.Withheld) {
	if env == nil {
		return nil
	}
	for _, entry := range env.HiddenLayers {
		layer, column, isColumn := strings.Cut(entry, fsm.ColumnSeparator)
		if len(withheld) == 0 || withheld[len(withheld)-1].Layer != layer {
			withheld = append(withheld, plans.Withheld{Layer: layer})
		}
		if last := &withheld[len(withheld)-1]; isColumn {
			last.Columns = append(last.Columns, column)
		}
	}
	return withheld
}

// WithheldRestrictions returns the restrictions with which nodes withhold layers and columns.
func WithheldRestrictions(withheld []plans.Withheld) (restrictions []string) {
	for _, w := range withheld {
		switch {
		case w.Layer == fsm.AllLayers:
			return []string{model.PrivateEnvironment}
		case len(w.Columns) == 0:
			restrictions = append(restrictions, model.PrivateLayer(w.Layer))
		}
		for _, column := range w.Columns {
			restrictions = append(restrictions, model.WithheldColumn(w.Layer, column))
		}
	}
	return restrictions
}

// StillWithheld returns what stays of withheld, given what the head does not show either. A head cannot publish anything of the
// layers that isRefused selects.
func StillWithheld(withheld, byHead []plans.Withheld, isRefused func(layer string) bool) (remaining []plans.Withheld) {
	hidden := map[string]plans.Withheld{}
	for _, w := range byHead {
		hidden[w.Layer] = w
	}
	for _, w := range withheld {
		h, isHidden := hidden[w.Layer]
		switch {
		case isRefused(w.Layer) || (isHidden && len(h.Columns) == 0):
			remaining = append(remaining, w)
		case !isHidden:
		case len(w.Columns) == 0:
			remaining = append(remaining, h)
		default:
			w.Columns = slices.DeleteFunc(slices.Clone(w.Columns), func(column string) bool { return !slices.Contains(h.Columns, column) })
			if len(w.Columns) > 0 {
				remaining = append(remaining, w)
			}
		}
	}
	return remaining
}
