package layeredit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// inspection is what the data of a layer say.
type inspection struct {
	registry.Discovery

	options map[string]string // of the data source, as far as they were detected
	keys    []key             // the columns that would be better ids than the features have, the best first
	samples []string          // words as they will be served, if the text is in a code page
	// geometryType is the one that fits the data, whatever the layer says.
	geometryType string
	// doubtfulDates are the columns that look like dates on too little evidence.
	doubtfulDates []string
	// dateFormats has the formats that fit all values of a column of strings. It is set only if the layer has no column list.
	dateFormats map[string][]string
	// imported is how the file was read. detectedTypes has the types of its columns, if listing them changes no value.
	imported      dataset.Spec
	detectedTypes map[string]string
	// epochs is keyed by the columns whose values look like Unix times, and gives the unit: seconds or milliseconds.
	// It is set only if the layer has no column list.
	epochs     map[string]index.EpochGuess
	rowNumbers rowNumbers
	// hidden are the columns that a workbook hides. Only --column lists them.
	hidden []string
}

// inspect reads the data of a layer, and completes its definition.
func (e *Editor) inspect(ctx context.Context, source model.DataSource, layer model.Layer) (inspection, error) {
	switch {
	case source.Type == model.TypePostgreSQL:
		bound, err := e.bind(ctx, source, layer)
		if err != nil {
			return inspection{}, err
		}
		var found inspection
		found.Discovery, err = bound.Discover(ctx)
		choosesID := layer.IDColumn == "" && len(layer.Properties) == 0 && found.Layer.IDColumn != ""
		if err == nil && choosesID && found.refusal() == nil {
			found.keys, err = findTableKeys(ctx, bound, &found.Discovery)
		}
		if err == nil && len(layer.Properties) == 0 && found.refusal() == nil {
			found.rowNumbers.columns, err = findTableRowNumbers(ctx, bound, &found)
		}
		return found, err
	case isMissing(source):
		return inspection{}, missingError(layer.ID, source)
	case source.Data.Path == "":
		return inspection{}, fmt.Errorf("the data source %q is a file on the nodes; only files of the repository and tables of PostgreSQL can be read from here", source.ID)
	}
	layer.IDColumn = cmp.Or(spellingIn(model.PropertyNames(layer.Properties), layer.IDColumn, source), servedName(source, layer.IDColumn))
	spec := dataset.SpecOf(source, &layer)
	x, err := e.indexes.Open(ctx, spec)
	if failure, ok := errors.AsType[*dataset.FileError](err); ok {
		return inspection{}, reader.Ask(fmt.Errorf("%w%s", err, failure.Choices), failure.Trial)
	}
	if err != nil {
		return inspection{}, err
	}
	defer x.Close()
	found := inspection{options: x.Detected(), geometryType: x.GeometryType(), imported: spec}
	isPattern := strings.Contains(source.Path, "*") // each of its files has types of its own
	if len(layer.Properties) == 0 && !isPattern && x.HasDeclaredTypes() {
		found.detectedTypes = map[string]string{}
		for _, column := range x.Columns() {
			found.detectedTypes[column.Name] = column.Type
		}
	}
	if cmp.Or(source.Options.Encoding, x.CodePage()) != "" {
		found.samples = sampleWords(x)
	}
	layer.Table = cmp.Or(layer.Table, found.options["table"])
	layer.SRID = cmp.Or(layer.SRID, x.SRID())
	layer.GeometryType = cmp.Or(layer.GeometryType, x.GeometryType())
	found.Discovery = registry.Discovery{Layer: layer, Columns: slices.Clone(x.Columns()), Count: x.Len(), Extent: x.Extent(), Findings: x.Check(&layer)}
	found.leaveOutHidden(x.HiddenColumns())
	format, _ := fileformat.ByName(source.Type)
	for i, column := range found.Columns {
		if column.Type == "json" && !format.HasJSONValues { // the files of a pattern differ
			found.Columns[i].Type = "string"
		}
	}
	if len(layer.Properties) == 0 && guessesTypes(source) {
		found.doubtfulDates = doubtfulDates(x)
		found.dateFormats = findDateFormats(x)
	}
	if len(layer.Properties) == 0 {
		found.epochs = likelyEpochs(x)
		found.rowNumbers = findRowNumbers(x, layer.ID, layer.Table, nameOf(source.Path))
	}
	if layer.IDColumn == "" && len(layer.Properties) == 0 {
		found.keys = findKeys(x, layer.ID, layer.Table, nameOf(source.Path))
	}
	return found, nil
}

// specFor returns an import that has the geometries and texts of the completed layer. That is the one that was inspected,
// unless the layer lists a column in another way than it was detected.
func (i *inspection) specFor(source model.DataSource) dataset.Spec {
	isConverted := func(p model.Property) bool {
		return p.Type != i.detectedTypes[p.Name] || p.Epoch != "" || p.Format != "" || p.TimeZone != ""
	}
	if i.detectedTypes == nil || slices.ContainsFunc(i.Layer.Properties, isConverted) {
		return dataset.SpecOf(source, &i.Layer)
	}
	return i.imported
}

// leaveOutHidden replaces the refusal of a layer that lists no columns, because the editor is about to list them.
func (i *inspection) leaveOutHidden(columns []string) {
	i.hidden = columns
	for at, f := range i.Findings {
		if f.Topic == index.TopicHiddenColumns {
			i.Findings[at].Warning = true
			i.Findings[at].Message = "hidden columns are left out, unless --column names them: " + cell.List(columns)
		}
	}
}

// refusal returns the first finding for which a node would refuse the layer, or nil.
func (i *inspection) refusal() error { return i.refusalOf("") }

// publicID returns an error if the layer's ids publish a column that its properties omit, for which a node would refuse it.
func (i *inspection) publicID() error {
	for _, f := range slices.Concat(i.Findings, i.Table.PublicID(&i.Layer)) {
		if f.Code == model.CodePublicID {
			return fmt.Errorf("readers would get the values of %q as feature ids: list it with --column, or choose another column with --id-column",
				cmp.Or(i.Layer.IDColumn, i.Table.Key.Name))
		}
	}
	return nil
}

// refusalOf is refusal for the findings with a code, or with "" for all.
func (i *inspection) refusalOf(code string) error {
	for _, f := range i.Findings {
		if f.Warning || (code != "" && f.Code != code) {
			continue
		}
		var trial reader.Trial
		if f.Field == "srid" && i.imported.SRID == 0 {
			trial = reader.TrialSRID()
		}
		if flag := map[string]string{"srid": "--srid", "table": "--table", "idColumn": "--id-column", "geometryColumn": "--geometry-column"}[f.Field]; flag != "" {
			f.Field += " (" + flag + ")"
		}
		return reader.Ask(fmt.Errorf("%s: %s", cmp.Or(f.Field, "its data"), f.Message), trial)
	}
	return nil
}

// chooseID sets the id column of a layer whose columns are listed, if one of them is a key. It reports whether one is.
func (i *inspection) chooseID() bool {
	chosen, found := chooseKey(i.keys, model.PropertyNames(i.Layer.Properties))
	if !found {
		return false
	}
	if chosen.name != i.Layer.IDColumn {
		i.Layer.IDColumn = chosen.name
		i.Findings = slices.DeleteFunc(i.Findings, func(f geo.Finding) bool { return f.Field == "idColumn" })
	}
	return true
}

func reportsMissingIDs(f geo.Finding) bool { return f.Code == geo.CodeOrder }

// suggestID adds the name of a unique, listed column to the warning about missing ids.
func (e *Editor) suggestID(ctx context.Context, found *inspection) error {
	warning := slices.IndexFunc(found.Findings, reportsMissingIDs)
	if warning < 0 || len(found.imported.Files) == 0 {
		return nil
	}
	x, err := e.indexes.Open(ctx, found.imported)
	if err != nil {
		return err
	}
	defer x.Close()
	if name, ok := firstUniqueText(x, model.PropertyNames(found.Layer.Properties)); ok {
		found.Findings[warning].Message += fmt.Sprintf(", as %q is now (--id-column)", name)
	}
	return nil
}

// checkTableID adds what the database says about the id column that has replaced a table's key, such as a missing index.
func (e *Editor) checkTableID(ctx context.Context, source model.DataSource, found *inspection) error {
	again, err := e.inspect(ctx, source, found.Layer)
	found.Table = again.Table
	if source.Capture == nil { // a captured table needs no index
		found.Findings = append(found.Findings, slices.DeleteFunc(again.Findings, func(f geo.Finding) bool { return f.Field != "idColumn" })...)
	}
	return err
}

// column returns the column that a flag names.
func (i *inspection) column(name string) (model.Property, error) {
	all := model.PropertyNames(i.Columns)
	for _, spelled := range []string{name, norm.NFC.String(name)} {
		if at := slices.Index(all, spelled); at >= 0 {
			return i.Columns[at], nil
		}
	}
	return model.Property{}, fmt.Errorf("--column: there is no column %q%s", name, spelling.Suggest(name, all))
}

// listable returns the columns that one list can have: JSON also allows empty names, and names that differ only in case.
func (i *inspection) listable() []model.Property {
	seen := map[string]bool{}
	return slices.DeleteFunc(slices.Clone(i.Columns), func(p model.Property) bool {
		repeated := seen[strings.ToLower(p.Name)]
		seen[strings.ToLower(p.Name)] = true
		return repeated || !model.ValidColumn(p.Name) || slices.Contains(i.hidden, p.Name)
	})
}

// whyUnlistable says why a column cannot be added to a list, or returns "".
func whyUnlistable(name string, listed []string) string {
	twin := slices.IndexFunc(listed, func(other string) bool { return strings.EqualFold(name, other) })
	switch {
	case twin >= 0:
		return fmt.Sprintf("%q cannot be published beside %q, because listed names are case-insensitive; rename one of them in the file", name, listed[twin])
	case !model.ValidColumn(name):
		return fmt.Sprintf("%.100q cannot be published, because that is no valid name of a column; rename it in the file", name)
	}
	return ""
}

func (i *inspection) result(file string) Result {
	r := Result{
		ID: i.Layer.ID, File: file, Features: i.Count, Estimated: i.Estimated, GeometryType: i.Layer.GeometryType,
		IDColumn: cmp.Or(i.Layer.IDColumn, i.Table.Key.Name),
		Columns:  model.PropertyNames(i.Layer.Properties), Warnings: []string{},
	}
	r.Unlisted = slices.DeleteFunc(model.PropertyNames(i.Columns), func(name string) bool { return slices.Contains(r.Columns, name) })
	r.Samples = i.samples
	for _, name := range r.Unlisted {
		if reason := whyUnlistable(name, r.Columns); reason != "" {
			r.Warnings = append(r.Warnings, reason)
		} else if name != r.IDColumn {
			r.Listable = append(r.Listable, name)
		}
	}
	if box := geo.OnMap(i.Extent); box != nil {
		r.Extent = []float64{box.MinX, box.MinY, box.MaxX, box.MaxY}
	}
	for _, f := range i.Findings {
		r.Warnings = append(r.Warnings, f.Message)
	}
	if len(r.Columns) == 0 && i.Table.Key.Name == "" {
		r.Warnings = append(r.Warnings, "there is no column to list, so a later version of the file publishes all its columns")
	}
	if i.Table.Key.Name != "" {
		for _, f := range i.Table.Warnings(&i.Layer) {
			r.Warnings = append(r.Warnings, f.Message)
		}
	}
	return r
}
