package layeredit

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/syntax/dateformat"
)

// minDates is how many values prove that a column has dates, if most features have no value in it.
const minDates = 50

// guessesTypes reports whether the types of a source are inferred from its values.
func guessesTypes(source model.DataSource) bool {
	declared := slices.ContainsFunc(source.Files, func(f model.DataFile) bool { return fileformat.Extension(f.Path) == ".csvt" })
	return !declared && slices.Contains([]string{fileformat.GeoJSON, fileformat.JSON, fileformat.CSV, fileformat.Excel}, source.Type)
}

// doubtfulDates returns the sparse columns whose few values are all dates. The next one may be "1998" or "spring".
func doubtfulDates(x *index.Index) (doubtful []string) {
	names := columnsOfType(x.Columns(), "date", "datetime")
	needed := enoughDates(x)
	counts := make([]int, len(names))
	x.ScanColumns(names, func(column int, _ []byte) bool {
		counts[column]++
		return counts[column] < needed
	})
	for column, name := range names {
		if counts[column] < needed {
			doubtful = append(doubtful, name)
		}
	}
	return doubtful
}

func columnsOfType(columns []model.Property, types ...string) (names []string) {
	for _, column := range columns {
		if slices.Contains(types, column.Type) {
			names = append(names, column.Name)
		}
	}
	return names
}

func enoughDates(x *index.Index) int { return min(minDates, x.Len()/2+1) }

// findDateFormats returns, for each column of strings that has dates, the common formats that fit all its values.
func findDateFormats(x *index.Index) map[string][]string {
	layouts := map[string]string{}
	for _, format := range dateformat.Common() {
		layouts[format], _ = dateformat.Layout(format) // they are valid
	}
	names := columnsOfType(x.Columns(), "string")
	formats := make([][]string, len(names))
	counts := make([]int, len(names))
	x.ScanColumns(names, func(column int, value []byte) bool {
		text := bytes.TrimSpace(rawjson.Plain(value))
		if cell.IsMissing(text) {
			return true
		}
		if counts[column] == 0 {
			formats[column] = dateformat.Common()
		}
		counts[column]++
		formats[column] = slices.DeleteFunc(formats[column], func(format string) bool {
			_, err := time.Parse(layouts[format], string(text))
			return err != nil
		})
		return len(formats[column]) > 0
	})
	found := map[string][]string{}
	for column, name := range names {
		if len(formats[column]) > 0 && counts[column] >= enoughDates(x) {
			found[name] = formats[column]
		}
	}
	return found
}

func typeOfFormat(format string) string {
	if dateformat.HasTime(format) {
		return "datetime"
	}
	return "date"
}

// timeAdvice says how to make the parameter datetime work for a layer with several date columns.
func (i *inspection) timeAdvice() []string {
	choices := geo.TimeChoices(&i.Layer, i.Layer.Properties)
	if len(choices) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("readers cannot filter by datetime until the layer says which of %s is its time, as in time: { column: %s }",
		cell.List(choices), scalar(choices[0]))}
}

// forListing returns a column with the type to list, which every later export has to fit.
func (i *inspection) forListing(column model.Property) model.Property {
	if slices.Contains(i.doubtfulDates, column.Name) {
		column.Type = "string"
	}
	formats := i.dateFormats[column.Name]
	switch {
	case len(formats) == 1:
		column.Type = typeOfFormat(formats[0])
		column.Format = formats[0]
	case len(formats) > 1:
		i.Findings = append(i.Findings, geo.Finding{
			Field: "properties", Warning: true,
			Message: fmt.Sprintf("%q is published as a string, because its dates fit both %s; to publish dates, give it the type %s and one of these as its format",
				column.Name, strings.Join(formats, " and "), typeOfFormat(formats[0])),
		})
	}
	if epoch := i.epochs[column.Name]; epoch.Named {
		column.Type = epoch.Type
		column.Epoch = epoch.Unit
		i.Findings = append(i.Findings, geo.Finding{
			Field: "properties", Warning: true,
			Message: fmt.Sprintf("%q is published as a %s, because its numbers look like %s since 1970: %s",
				column.Name, epoch.Type, epoch.Unit, epoch.Example),
		})
	}
	return column
}

// likelyEpochs returns the columns whose values look like seconds or milliseconds since 1970.
func likelyEpochs(x *index.Index) map[string]index.EpochGuess {
	const maxColumns = 500 // the numbers of each likely column are in memory
	columns := x.Columns()[:min(len(x.Columns()), maxColumns)]
	return x.LikelyEpochs(columnsOfType(columns, "integer", "number", "string", "json")...)
}
