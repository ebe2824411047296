package registry

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// If a live layer followed the shape of its table or file, a migration could publish any column: as the id if the layer has no
// idColumn, and as a property if it has no list of them (I40). So the key and the columns are detected once, and stay until
// the layer gets another table or states them. The cluster's record wins over what this node has detected.

// FixedShape is what the cluster has recorded of a live layer's tables.
type FixedShape struct {
	// Column is the id column in Table, which is spelled as in the layer. Both are empty if no key is recorded.
	Table  string `json:"table"`
	Column string `json:"column"`
	// Columns has the published columns of each table, by its TableKey. Secured are the tables that had row-level security.
	Columns map[string][]string `json:"columns,omitempty"`
	Secured []string            `json:"secured,omitempty"`
}

// TableKey identifies the layer's table or file in a FixedShape.
func (l *Layer) TableKey() string { return l.binding.spec.TableKey(l.definition) }

// SetFixedShapes replaces the recorded shapes, by environment and layer. The caller must not change the maps afterwards.
func (r *Registry) SetFixedShapes(shapes map[string]map[string]FixedShape) { r.shapes.Store(&shapes) }

// detectsKey reports whether the layer's ids come from a primary key that can change without a commit.
func (l *Layer) detectsKey() bool { return l.Remote() && l.definition.IDColumn == "" }

// DetectsColumns reports whether the layer's properties come from a table or a file that can gain columns without a commit.
func (l *Layer) DetectsColumns() bool {
	return l.binding.spec.ConnectionString != "" && len(l.definition.Properties) == 0
}

// FixedColumns returns the columns that the layer keeps. It is nil unless DetectsColumns, and until the table was read.
func (l *Layer) FixedColumns() []string { return l.shaped().FixedColumns }

// Secured reports whether the layer's table has had row-level security. known is false until the table was looked up.
func (l *Layer) Secured() (secured, known bool) { return l.shaped().Secured, l.securityKnown.Load() }

// noteSecurity remembers for good that the table has row-level security.
func (l *Layer) noteSecurity(table Table) {
	if table.RowSecurity && !l.shaped().Secured {
		l.reshape(func(shape *model.Layer) { shape.Secured = true })
	}
	l.securityKnown.Store(true)
}

// shaped returns the definition to pass to the source: with the fixed key and columns, once there are any.
func (l *Layer) shaped() *model.Layer {
	if !l.Remote() && !l.DetectsColumns() {
		return l.definition
	}
	if shapes := l.binding.registry.shapes.Load(); shapes != nil && l.followed.Load() != shapes {
		l.follow((*shapes)[l.catalog.environment][l.definition.ID])
		l.followed.Store(shapes)
	}
	return cmp.Or(l.withShape.Load(), l.definition)
}

// follow replaces the parts of the layer's shape that the cluster has recorded.
func (l *Layer) follow(recorded FixedShape) {
	l.reshape(func(shape *model.Layer) {
		if recorded.Table == l.definition.Table {
			shape.IDColumn = cmp.Or(recorded.Column, shape.IDColumn)
		}
		if columns, found := recorded.Columns[l.TableKey()]; found {
			shape.FixedColumns = append([]string{}, columns...)
		}
		shape.Secured = shape.Secured || slices.Contains(recorded.Secured, l.TableKey())
	})
}

// fix sets the parts of the layer's shape that are not fixed yet.
func (l *Layer) fix(key string, columns []string) {
	l.reshape(func(shape *model.Layer) {
		shape.IDColumn = cmp.Or(shape.IDColumn, key)
		if shape.FixedColumns == nil {
			shape.FixedColumns = columns
		}
	})
}

// reshape changes the parts of the shape that the definition leaves open. Sources cache by the definition's address, so
// that stays the same unless something changes.
func (l *Layer) reshape(change func(*model.Layer)) {
	l.reshaping.Lock()
	defer l.reshaping.Unlock()
	current := cmp.Or(l.withShape.Load(), l.definition)
	next := *current
	change(&next)
	if !l.detectsKey() {
		next.IDColumn = current.IDColumn
	}
	if !l.DetectsColumns() {
		next.FixedColumns = nil
	}
	sameColumns := (next.FixedColumns == nil) == (current.FixedColumns == nil) && slices.Equal(next.FixedColumns, current.FixedColumns)
	if next.IDColumn != current.IDColumn || !sameColumns || next.Secured != current.Secured {
		l.withShape.Store(&next)
	}
}

// shapeKey identifies the layer's shape in caches.
func (l *Layer) shapeKey() string {
	shape := l.shaped()
	return shape.IDColumn + "\x00" + strings.Join(shape.FixedColumns, "\x00")
}

// openShaped returns the open source, after it has fixed the layer's shape. Every request that returns ids, properties or
// their names starts with it.
func (l *Layer) openShaped(ctx context.Context) (*opened, error) {
	open, err := l.binding.source(ctx)
	if err != nil {
		return nil, err
	}
	shape := l.shaped()
	lacksKey := l.detectsKey() && shape.IDColumn == ""
	lacksColumns := l.DetectsColumns() && shape.FixedColumns == nil
	if !lacksKey && !lacksColumns {
		return open, nil
	}
	if err := l.detectShape(ctx, open.entry.source, shape); err != nil {
		return nil, l.binding.fail(open, err)
	}
	return open, nil
}

// detectShape fixes the key and the columns as the source has them now.
func (l *Layer) detectShape(ctx context.Context, source Source, shape *model.Layer) error {
	switch source := source.(type) {
	case Profiler:
		table, err := source.Table(ctx, shape)
		if err != nil {
			return err
		}
		l.fix(table.Key.Name, append([]string{}, model.PropertyNames(table.Columns)...))
	case Describer:
		description, err := source.Describe(ctx, shape)
		if err != nil {
			return err
		}
		if len(description.Filterable) > 0 { // a file without features has no columns yet
			l.fix("", model.PropertyNames(description.Filterable))
		}
	}
	return nil
}

// inheritShapes takes over the shapes of the layers that read the same table in the catalog that is served, which may be nil.
func (c *Catalog) inheritShapes(ctx context.Context, served *Catalog) {
	if served == nil {
		return
	}
	for _, layer := range c.layers {
		earlier := served.byID[layer.definition.ID]
		isLive := layer.binding.spec.ConnectionString != ""
		if earlier == nil || !isLive || !earlier.readsTableOf(layer) {
			continue
		}
		key := ""
		if earlier.detectsKey() && earlier.definition.Table == layer.definition.Table {
			key = earlier.shaped().IDColumn
		}
		columns := earlier.FixedColumns()
		if earlier.isCaptured() && layer.DetectsColumns() && len(earlier.definition.Properties) == 0 {
			columns = earlier.capturedColumns(ctx)
		}
		layer.fix(key, columns)
		if earlier.shaped().Secured {
			layer.noteSecurity(Table{RowSecurity: true})
		}
	}
}

func (l *Layer) isCaptured() bool { return l.binding.spec.Type == fileformat.Capture }

// readsTableOf reports whether a layer reads the table or file of a live one, or captures of it.
func (l *Layer) readsTableOf(live *Layer) bool {
	return (l.isCaptured() || !l.Committed()) && l.TableKey() == live.TableKey()
}

// capturedColumns returns the columns of the capture that is served. If that cannot be read, no column is known to be published.
func (l *Layer) capturedColumns(ctx context.Context) []string {
	description, err := l.Describe(ctx)
	if err != nil {
		return []string{}
	}
	return append([]string{}, model.PropertyNames(description.Filterable)...)
}
