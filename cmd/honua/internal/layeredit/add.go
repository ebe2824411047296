package layeredit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// includePattern matches the files that Add writes.
const includePattern = "layers/*.yaml"

// defaultService has the layers for which nobody names a service.
const defaultService = "data"

// Options are what people say about new layers. What is zero is detected.
type Options struct {
	model.FileOptions

	// Type is that of the data source for files. DataSource is the id of a database, for a table.
	Type, DataSource                string
	ID, Title, Service              string
	Table, GeometryColumn, IDColumn string
	SRID                            int
	Private                         bool
	License, Attribution            string
	// Columns are the only ones to publish; empty: all.
	Columns []string
}

// Add writes a layer for each file or pattern.
func (e *Editor) Add(ctx context.Context, arguments []string, o Options) ([]Result, error) {
	files := map[string][]byte{}
	var results []Result
	for _, argument := range arguments {
		d := &draft{Options: o}
		source, err := e.prepareFile(ctx, d, argument)
		if err != nil {
			return nil, about(argument, err)
		}
		name, err := e.newLayerFile(d.ID)
		if err != nil {
			return nil, err
		}
		if files[name] != nil {
			return nil, fmt.Errorf("%s: two layers would have the id %s; add this one alone, with --id", argument, d.ID)
		}
		found, err := e.complete(ctx, d, source)
		if err == nil {
			err = e.judgeFirstVersion(ctx, source, &found)
		}
		if err != nil {
			return nil, about(argument, e.questionsOfAdd(ctx, argument, o, err))
		}
		result := found.result(name)
		contacts, err := e.contactWarnings(ctx, source, &found)
		if err != nil {
			return nil, err
		}
		result.Warnings = slices.Concat(result.Warnings, contacts, found.timeAdvice())
		if ignored := e.firstIgnored(ctx, source.Files); ignored != "" {
			result.Warnings = append(result.Warnings, "Git ignores "+ignored+", and a cluster gets only what is committed; change .gitignore, or use `git add --force`")
		}
		files[name] = d.yaml()
		results = append(results, result)
	}
	return results, e.writeLayers(ctx, files, results)
}

// newLayerFile returns a free path for a new layer. The usual one may belong to a layer that was renamed.
func (e *Editor) newLayerFile(id string) (string, error) {
	stem := "environments/" + cmp.Or(e.only, "common") + "/layers/" + id
	name := stem + ".yaml"
	if !e.exists(name) {
		return name, nil
	}
	if e.hasLayer(id) {
		return "", fmt.Errorf("%s exists already; choose another --id, or run `honua layer add --update %s`", name, id)
	}
	for _, environment := range e.environments {
		if layer, found := e.definition(environment, id); found {
			return "", fmt.Errorf("%s has a disabled layer %s; enable it there, or choose another --id", layer.Pos.File, id)
		}
	}
	for n := 2; e.exists(name); n++ {
		name = stem + "." + strconv.Itoa(n) + ".yaml"
	}
	return name, nil
}

// writeLayers writes the files of new layers, and makes the environments include them.
func (e *Editor) writeLayers(ctx context.Context, files map[string][]byte, results []Result) error {
	files, err := e.withIncludes(files)
	if err != nil {
		return err
	}
	return e.apply(ctx, files, results, "", nil)
}

// withIncludes returns the files of new layers together with the edits that make the environments include them.
func (e *Editor) withIncludes(layers map[string][]byte) (map[string][]byte, error) {
	files := map[string][]byte{}
	maps.Copy(files, layers)
	for _, environment := range e.environments {
		if err := e.edit(files, e.metadataFile(environment), func(d document) ([]byte, error) { return d.include(includePattern) }); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// about puts a name before an error that does not name a file already.
func about(name string, err error) error {
	if _, ok := errors.AsType[*dataset.FileError](err); ok || strings.Contains(err.Error(), name+": ") {
		return err
	}
	return fmt.Errorf("%s: %w", name, err)
}

// prepareFile names the layer and its data source.
func (e *Editor) prepareFile(ctx context.Context, d *draft, argument string) (source model.DataSource, err error) {
	var files []model.DataFile
	d.path, files, err = e.match(ctx, argument)
	if err != nil {
		return source, err
	}
	if d.Type == "" {
		d.Type, err = e.identify(files[0])
		if err != nil {
			return source, err
		}
	}
	if err := e.name(d, nameOf(cmp.Or(d.Table, d.path))); err != nil {
		return source, err
	}
	// An environment's own data source would replace one with the same id, and the layer would publish its data.
	d.DataSource = d.ID
	for n := 2; len(e.environmentsWith(d.DataSource)) > 0; n++ {
		d.DataSource = d.ID + "." + strconv.Itoa(n)
	}
	source, err = parseSource(e.environments[0], d, files)
	d.Type = source.Type
	d.FileOptions = source.Options
	return source, err
}

// parseSource returns the data source of a draft. The parser checks the options, and spells them as the nodes will.
func parseSource(environment string, d *draft, files []model.DataFile) (source model.DataSource, err error) {
	parsed := parser.ParseWith(model.NewestDialect, environment, []parser.File{
		{Path: parser.MetadataPath(environment), Content: []byte(`{"include": ["new.yaml"], "services": []}`)},
		{Path: "environments/common/new.yaml", Content: d.yaml()},
	}, files)
	if parsed.Model == nil {
		problem := firstError(parsed.Problems)
		return source, fmt.Errorf("%s: %s", problem.Field[strings.LastIndexByte(problem.Field, '.')+1:], problem.Message)
	}
	source = parsed.Model.DataSources[0]
	if ignored := slices.Sorted(maps.Keys(source.Extra)); len(ignored) > 0 {
		return source, fmt.Errorf("%s: is not an option of %s", ignored[0], source.Type)
	}
	if format, isFile := fileformat.ByName(source.Type); isFile && !format.HasTables && d.Table != "" {
		return source, fmt.Errorf("--table: %s has no tables", source.Type)
	}
	return source, nil
}

func (e *Editor) environmentsWith(source string) []string {
	return slices.DeleteFunc(slices.Clone(e.environments), func(environment string) bool {
		_, found := e.models[environment].DataSource(source)
		return !found
	})
}

// name sets the id and title of the layer, and its service.
func (e *Editor) name(d *draft, name string) error {
	d.Title = cmp.Or(d.Title, titleOf(cmp.Or(d.ID, name)))
	d.ID = cmp.Or(d.ID, idOf(name))
	if !model.ValidID(d.ID) {
		return errors.New("name the layer with --id: letters and digits of ASCII, '.', '_' and '-', beginning with a letter or a digit")
	}
	d.Service = cmp.Or(d.Service, defaultService)
	return nil
}

// complete reads the data, and writes what they say into the draft.
func (e *Editor) complete(ctx context.Context, d *draft, source model.DataSource) (inspection, error) {
	found, err := e.inspect(ctx, source, model.Layer{ID: d.ID, DataSource: source.ID, Table: d.Table, GeometryColumn: d.GeometryColumn, IDColumn: d.IDColumn, SRID: d.SRID})
	if err := cmp.Or(err, found.refusal()); err != nil {
		return found, err
	}
	layer := &found.Layer
	layer.Private = d.Private
	if len(d.Columns) == 0 {
		layer.Properties = found.listable()
	}
	for _, name := range d.Columns {
		column, err := found.column(name)
		if err != nil {
			return found, err
		}
		layer.Properties = append(layer.Properties, column)
	}
	for i, column := range layer.Properties {
		layer.Properties[i] = found.forListing(column)
	}
	tableKey := layer.IDColumn
	if !found.chooseID() {
		if err := e.suggestID(ctx, &found); err != nil {
			return found, err
		}
	}
	if source.Type == model.TypePostgreSQL && layer.IDColumn != tableKey {
		if err := e.checkTableID(ctx, source, &found); err != nil {
			return found, err
		}
	}
	found.warnOfNumberedIDs()
	if len(d.Columns) == 0 {
		found.leaveOutRowNumbers()
	}
	d.Table = layer.Table
	d.GeometryColumn = layer.GeometryColumn
	d.IDColumn = layer.IDColumn
	d.SRID = layer.SRID
	d.geometryType = layer.GeometryType
	d.properties = layer.Properties
	d.detected = found.options
	omitsFileID := source.Path != "" && layer.IDColumn != "" && layer.OmitsColumn(layer.IDColumn)
	if !strings.Contains(source.Path, "*") && !omitsFileID {
		return found, found.publicID()
	}
	again, err := e.inspect(ctx, source, *layer) // what was found in all files together has to fit each of them
	return found, cmp.Or(err, again.refusal(), again.publicID())
}
