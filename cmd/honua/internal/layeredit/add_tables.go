package layeredit

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// Skipped is a table that got no layer.
type Skipped struct {
	Table  string `json:"table"`
	Reason string `json:"reason"`
}

// IsTablePattern reports whether the value of --table has a wildcard.
func IsTablePattern(table string) bool { return strings.Contains(table, "*") }

// tableBatch collects the layers of one call of AddTables.
type tableBatch struct {
	editor  *Editor
	options Options
	source  model.DataSource
	listed  []registry.ListedTable
	// layers has the id of a layer for each table that has one.
	layers map[registry.ListedTable]string
	// seen has the tables that were added or skipped.
	seen map[registry.ListedTable]bool
	// matched has the tables that only a pattern named, by the files of their layers.
	matched map[string]registry.ListedTable
	files   map[string][]byte
	results []Result
	skipped []Skipped
}

// AddTables writes a layer for each table of Options.DataSource that is named or matches a pattern. It can be repeated: a
// table that has a layer is skipped, unless Options.ID asks for another. A table that cannot be published is skipped if a
// pattern matched it, and is an error if it was named.
func (e *Editor) AddTables(ctx context.Context, tables []string, o Options) ([]Result, []Skipped, error) {
	b, err := e.newTableBatch(ctx, o)
	if err != nil {
		return nil, nil, about(tables[0], err)
	}
	for _, table := range tables {
		add := b.addNamed
		if IsTablePattern(table) {
			add = b.addMatches
		}
		if err := add(ctx, table); err != nil {
			return nil, nil, about(table, err)
		}
	}
	err = b.write(ctx)
	if err != nil && b.skipUnwritable(ctx) {
		err = b.write(ctx)
	}
	return append([]Result{}, b.results...), b.skipped, err
}

func (b *tableBatch) write(ctx context.Context) error {
	if len(b.results) == 0 {
		return nil
	}
	return b.editor.writeLayers(ctx, b.files, b.results)
}

// skipUnwritable skips each table of a pattern whose layer alone makes the configuration invalid, such as aux, whose file would be
// named like a device. It reports whether there is one.
func (b *tableBatch) skipUnwritable(ctx context.Context) bool {
	if b.editor.tryLayers(ctx, nil) != nil { // no table is to blame
		return false
	}
	before := len(b.results)
	b.results = slices.DeleteFunc(b.results, func(r Result) bool {
		table, matched := b.matched[r.File]
		if !matched {
			return false
		}
		err := b.editor.tryLayers(ctx, map[string][]byte{r.File: b.files[r.File]})
		if err == nil || ctx.Err() != nil {
			return false
		}
		b.skip(table, strings.TrimPrefix(err.Error(), nothingChanged)+"; add this table alone, with --id")
		delete(b.files, r.File)
		return true
	})
	return len(b.results) < before
}

// tryLayers returns the reason why the files of some new layers cannot be written, or nil. It leaves all files as they were.
func (e *Editor) tryLayers(ctx context.Context, layers map[string][]byte) error {
	files, err := e.withIncludes(layers)
	if err != nil {
		return err
	}
	return e.transact(func(tx *transaction) error {
		if _, err := tx.write(ctx, files); err != nil {
			return err
		}
		return tx.undo()
	})
}

// IsLive reports whether a data source is a PostgreSQL database that some environment does not capture.
func (e *Editor) IsLive(dataSource string) bool {
	for _, environment := range e.environments {
		source, _ := e.models[environment].DataSource(dataSource)
		if source.Type == model.TypePostgreSQL && source.Capture == nil {
			return true
		}
	}
	return false
}

// newTableBatch lists the tables of the database as the first environment has it.
func (e *Editor) newTableBatch(ctx context.Context, o Options) (*tableBatch, error) {
	source, _ := e.models[e.environments[0]].DataSource(o.DataSource)
	having := e.environmentsWith(o.DataSource)
	switch {
	case len(having) == 0:
		return nil, fmt.Errorf("there is no data source %q; add it to %s first", o.DataSource, parser.DataSourcesPath(e.environments[0]))
	case len(having) < len(e.environments):
		return nil, fmt.Errorf("the data source %q is only in %s; add it to the other environments, or name one with -e",
			o.DataSource, strings.Join(having, ", "))
	}
	o.DataSource = source.ID
	b := &tableBatch{
		editor: e, options: o, source: source,
		layers: map[registry.ListedTable]string{}, seen: map[registry.ListedTable]bool{}, files: map[string][]byte{},
		matched: map[string]registry.ListedTable{},
	}
	if source.Type != model.TypePostgreSQL {
		return b, nil
	}
	bound, err := e.bind(ctx, source, model.Layer{DataSource: source.ID})
	if err != nil {
		return nil, err
	}
	b.listed, err = bound.ListTables(ctx)
	if err != nil {
		return nil, err
	}
	b.findLayers()
	return b, nil
}

// findLayers finds the tables that have a layer. A pattern must not publish what another layer filters, keeps private or
// has disabled, and any connection may lead to this database.
func (b *tableBatch) findLayers() {
	for _, environment := range b.editor.environments {
		model := b.editor.models[environment]
		for _, layer := range b.editor.defined[environment] {
			source, _ := model.DataSource(layer.DataSource)
			if table, found := b.resolve(layer.Table); found && source.Type == b.source.Type {
				b.layers[table] = layer.ID
			}
		}
	}
}

// resolve finds the table that a layer would read under a name.
func (b *tableBatch) resolve(name string) (registry.ListedTable, bool) {
	for _, candidate := range model.TableNames(name) {
		for _, t := range b.listed {
			inSchema := t.Schema == candidate.Schema || (candidate.Schema == "" && t.OnSearchPath)
			if inSchema && t.Name == candidate.Table {
				return t, true
			}
		}
	}
	return registry.ListedTable{}, false
}

func (b *tableBatch) addNamed(ctx context.Context, name string) error {
	table, found := b.resolve(name)
	if found && b.options.ID == "" && b.skipsKnown(table) {
		return nil
	}
	return b.add(ctx, name)
}

func (b *tableBatch) addMatches(ctx context.Context, pattern string) error {
	if b.source.Type != model.TypePostgreSQL {
		return errors.New("patterns match only tables of PostgreSQL")
	}
	matches := matchTables(b.listed, pattern)
	if len(matches) == 0 {
		return errors.New("no table or view matches; names are case-sensitive, and 'SCHEMA.*' matches a whole schema")
	}
	for _, table := range matches {
		switch {
		case b.skipsKnown(table):
		case !table.HasGeometry:
			b.skip(table, "it has no geometry column")
		case table.Partition:
			b.skip(table, "it is a partition of another table")
		default:
			err := b.add(ctx, qualifiedName(table))
			if ctx.Err() != nil || errors.Is(err, registry.ErrUnreachable) {
				return errors.Join(err, ctx.Err())
			}
			if err != nil {
				b.skip(table, err.Error())
				continue
			}
			b.matched[b.results[len(b.results)-1].File] = table
		}
	}
	return nil
}

// matchTables returns the tables that match a pattern. One without a schema matches those on the search path.
func matchTables(tables []registry.ListedTable, pattern string) []registry.ListedTable {
	compile := func(text string) *regexp.Regexp {
		quoted := regexp.QuoteMeta(strings.ToValidUTF8(text, "?"))
		return regexp.MustCompile("(?s)^" + strings.ReplaceAll(quoted, `\*`, ".*") + "$")
	}
	wanted := model.TableNames(pattern)[0]
	schema := compile(wanted.Schema)
	name := compile(wanted.Table)
	return slices.DeleteFunc(slices.Clone(tables), func(t registry.ListedTable) bool {
		inSchema := schema.MatchString(t.Schema) || (wanted.Schema == "" && t.OnSearchPath)
		return !inSchema || !name.MatchString(t.Name)
	})
}

// qualifiedName returns the name of a table as a layer spells it.
func qualifiedName(t registry.ListedTable) string {
	quote := func(name string) string {
		if !strings.ContainsAny(name, `."`) {
			return name
		}
		return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	}
	return quote(t.Schema) + "." + quote(t.Name)
}

// skipsKnown reports whether a table has a layer, or was dealt with under another name or pattern.
func (b *tableBatch) skipsKnown(table registry.ListedTable) bool {
	if b.seen[table] {
		return true
	}
	b.seen[table] = true
	layer := b.layers[table]
	if layer != "" {
		b.skip(table, "it has the layer "+layer+" already")
	}
	return layer != ""
}

func (b *tableBatch) skip(table registry.ListedTable, reason string) {
	b.skipped = append(b.skipped, Skipped{Table: qualifiedName(table), Reason: reason})
}

func (b *tableBatch) add(ctx context.Context, table string) error {
	e := b.editor
	d := &draft{Options: b.options}
	d.Table = table
	if err := e.name(d, model.TableNames(table)[0].Table); err != nil {
		return err
	}
	file, err := e.newLayerFile(d.ID)
	switch {
	case err != nil:
		return err
	case b.files[file] != nil || (b.options.ID == "" && e.hasLayer(d.ID)):
		return fmt.Errorf("another layer has the id %s; add this table alone, with --id", d.ID)
	}
	found, err := e.complete(ctx, d, b.source)
	if err != nil {
		return err
	}
	result := found.result(file)
	contacts, err := e.contactWarnings(ctx, b.source, &found)
	if err != nil {
		return err
	}
	result.Warnings = slices.Concat(result.Warnings, contacts, found.timeAdvice())
	result.Warnings = append(result.Warnings, d.takeComments(&found.Discovery)...)
	b.files[file] = d.yaml()
	if e.IsLive(b.source.ID) {
		result.Warnings = append(result.Warnings, minZoomAdvice(found.Count, found.Extent)...)
	}
	b.results = append(b.results, result)
	return nil
}

func (e *Editor) hasLayer(id string) bool {
	return slices.ContainsFunc(e.environments, func(environment string) bool {
		_, found := e.models[environment].Layer(id)
		return found
	})
}
