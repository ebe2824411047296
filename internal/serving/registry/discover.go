package registry

import (
	"context"
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Discoverer is a Source that can write the definition of a layer for one of its tables.
type Discoverer interface {
	// Discover completes a layer that names a table. What the layer says already is kept.
	Discover(ctx context.Context, layer model.Layer) (Discovery, error)
}

// Discovery is what a source knows about a table.
type Discovery struct {
	// Layer has the geometry, the system, and the id column if the table has one.
	Layer model.Layer
	// Columns are all that features can show, whichever the layer lists.
	Columns []model.Property
	// Count is the number of rows, or for a large table the source's estimate.
	Count     int
	Estimated bool
	Extent    *geo.BBox // nil if it is not known
	// Table is zero unless the source is a database.
	Table Table
	// Comments are those of a database on the columns, by name, and on the table, under "".
	Comments map[string]string
	// Findings are those of Check for the completed layer, and a warning for each column whose times have no zone.
	Findings []geo.Finding
}

// Discover completes the definition of the layer from its table. The error wraps errors.ErrUnsupported if its source cannot.
func (l *Layer) Discover(ctx context.Context) (Discovery, error) {
	open, err := l.binding.source(ctx)
	if err != nil {
		return Discovery{}, err
	}
	discoverer, ok := open.entry.source.(Discoverer)
	if !ok {
		return Discovery{}, fmt.Errorf("discover the table of layer %q: %w", l.definition.ID, errors.ErrUnsupported)
	}
	found, err := discoverer.Discover(ctx, *l.definition)
	if err != nil {
		return Discovery{}, l.binding.fail(open, err)
	}
	return found, nil
}

// Surveyor is a Source that can tell which columns of a table are keys.
type Surveyor interface {
	SurveyColumns(ctx context.Context, table string, columns []string) (map[string]geo.ColumnSurvey, error)
}

// TextScanner is a Source that can read columns of a table without its geometries.
type TextScanner interface {
	ScanText(ctx context.Context, table string, columns []string, visit func(values []string)) error
}

// TableLister is a Source that can list its tables.
type TableLister interface {
	// ListTables returns the tables and views of all schemas, sorted, without those of the system and of extensions.
	ListTables(ctx context.Context) ([]ListedTable, error)
}

// ListedTable is a table or view of a database.
type ListedTable struct {
	Schema, Name string
	// OnSearchPath means that the name alone finds it.
	OnSearchPath bool
	HasGeometry  bool
	// Partition means that another table includes its rows.
	Partition bool
}

// ListTables lists the tables of the layer's source. The error wraps errors.ErrUnsupported if it is no TableLister.
func (l *Layer) ListTables(ctx context.Context) ([]ListedTable, error) {
	open, err := l.binding.source(ctx)
	if err != nil {
		return nil, err
	}
	lister, ok := open.entry.source.(TableLister)
	if !ok {
		return nil, fmt.Errorf("list the tables of data source %q: %w", l.definition.DataSource, errors.ErrUnsupported)
	}
	tables, err := lister.ListTables(ctx)
	if err != nil {
		return nil, l.binding.fail(open, err)
	}
	return tables, nil
}

// SurveyColumns looks at the values of some columns of the layer's table. The error wraps errors.ErrUnsupported if its source
// cannot.
func (l *Layer) SurveyColumns(ctx context.Context, columns []string) (map[string]geo.ColumnSurvey, error) {
	open, err := l.binding.source(ctx)
	if err != nil {
		return nil, err
	}
	source, ok := open.entry.source.(Surveyor)
	if !ok {
		return nil, fmt.Errorf("survey the table of layer %q: %w", l.definition.ID, errors.ErrUnsupported)
	}
	found, err := source.SurveyColumns(ctx, l.definition.Table, columns)
	if err != nil {
		return nil, l.binding.fail(open, err)
	}
	return found, nil
}

// ScanText passes some columns of each row of the layer's table to visit, as text, and ignores the layer's filter.
// An error, such as a timeout, can come after some rows. It wraps errors.ErrUnsupported if the source cannot scan.
func (l *Layer) ScanText(ctx context.Context, columns []string, visit func(values []string)) error {
	open, err := l.binding.source(ctx)
	if err != nil {
		return err
	}
	source, ok := open.entry.source.(TextScanner)
	if !ok {
		return fmt.Errorf("scan the table of layer %q: %w", l.definition.ID, errors.ErrUnsupported)
	}
	if err := source.ScanText(ctx, l.definition.Table, columns, visit); err != nil {
		return l.binding.fail(open, err)
	}
	return nil
}
