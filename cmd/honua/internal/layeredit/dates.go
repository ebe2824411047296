package layeredit

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// minDates is how many values prove that a column has dates, if most features have no value in it.
const minDates = 50

// guessesTypes reports whether the types of a source are inferred from its values.
func guessesTypes(source model.DataSource) bool {
	declared := slices.ContainsFunc(source.Files, func(f model.DataFile) bool { return fileformat.Extension(f.Path) == ".csvt" })
	return source.Type == model.TypeGeoJSON || source.Type == fileformat.JSON || (source.Type == model.TypeCSV && !declared)
}

// doubtfulDates returns the sparse columns whose few values are all dates. The next one may be "1998" or "spring".
func doubtfulDates(x *index.Index) (names []string) {
	needed := min(minDates, x.Len()/2+1)
	for _, column := range x.Columns() {
		if column.Type != "date" && column.Type != "datetime" {
			continue
		}
		count := 0
		for i := 0; i < x.Len() && count < needed; i++ {
			if !rawjson.IsNull(rawjson.Member(x.Properties(i), column.Name)) {
				count++
			}
		}
		if count < needed {
			names = append(names, column.Name)
		}
	}
	return names
}

// deferZoneWarnings moves a database's warnings about times without a zone to assumedUTC. As for files, forListing then
// warns only about the columns that become published.
func (i *inspection) deferZoneWarnings() {
	var others []geo.Finding
	for _, f := range i.Findings {
		if f.Code == geo.CodeAssumedUTC {
			i.assumedUTC = append(i.assumedUTC, f.Topic)
		} else {
			others = append(others, f)
		}
	}
	i.Findings = others
}

// forListing returns a column with the type to list, which every later export has to fit.
func (i *inspection) forListing(column model.Property) model.Property {
	if slices.Contains(i.doubtfulDates, column.Name) {
		column.Type = "string"
	}
	if column.Type == "datetime" && slices.Contains(i.assumedUTC, column.Name) {
		i.Findings = append(i.Findings, geo.AssumedUTC(column.Name))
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
	const maxColumns = 500 // each column costs one pass over the features
	epochs := map[string]index.EpochGuess{}
	for _, column := range x.Columns()[:min(len(x.Columns()), maxColumns)] {
		if !slices.Contains([]string{"integer", "number", "string", "json"}, column.Type) {
			continue
		}
		if epoch, ok := x.LikelyEpoch(column.Name); ok {
			epochs[column.Name] = epoch
		}
	}
	return epochs
}
