package layeredit

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/dataset/columnname"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// This file handles ids and columns that are merely row numbers. They are unstable, because the next export assigns them anew.

// positionName matches column names that tools use for row numbers, but that people also use for real ids. Such a column is
// taken for a row number only if its values count up row by row.
var positionName = lazyregexp.New(`^(id|gid|index|row|row (no|nr|num|number)|unnamed 0|field ?1)$`)

// rowNumbers describes which of a file's columns and feature ids are just row numbers.
type rowNumbers struct {
	// columns are the columns that hold nothing but row numbers, each with one of its values.
	columns map[string]string
	// idColumn is the row-number column whose values equal the feature ids stored in the file, such as the primary key of
	// a GeoPackage.
	idColumn string
	// idsCountUp means that the feature ids stored in the file are just row numbers, such as 1, 2, 3.
	idsCountUp bool
	// almostKey is a column that could identify the rows, except that some of its values are missing or repeated.
	// `gaps` is the number of missing or repeated values.
	almostKey string
	gaps      int
}

func findRowNumbers(x *index.Index, subjects ...string) (found rowNumbers) {
	found.columns = map[string]string{}
	found.idsCountUp = CountsRows(x, "")
	last := x.Len() - 1
	for _, column := range x.Columns() {
		if !NumbersRows(x, column) {
			continue
		}
		found.columns[column.Name] = string(x.GivenID(column.Name, last))
		if bytes.Equal(x.GivenID(column.Name, 0), x.GivenID("", 0)) && bytes.Equal(x.GivenID(column.Name, last), x.GivenID("", last)) {
			found.idColumn = column.Name
		}
	}
	if found.idsCountUp {
		found.almostKey, found.gaps = almostKey(x, subjects)
	}
	return found
}

// NumbersRows reports whether both the name and the values of a column are those of row numbers.
func NumbersRows(x *index.Index, column model.Property) bool {
	switch {
	case column.Type != "integer":
		return false
	case IsCounterName(column.Name): // a table that is emptied and filled again continues to count
		_, counts := countsFrom(x, column.Name)
		return counts
	}
	return positionName().MatchString(columnname.Words(column.Name)) && CountsRows(x, column.Name)
}

// CountsRows reports whether the values of a column, or with "" the features' own ids, count the rows from 0 or 1.
func CountsRows(x *index.Index, column string) bool {
	first, counts := countsFrom(x, column)
	return counts && (first == 0 || first == 1)
}

// countsFrom reports whether the values of a column grow by one from row to row, and returns the first.
func countsFrom(x *index.Index, column string) (first int, counts bool) {
	const minRows = 2
	if x.Len() < minRows {
		return 0, false
	}
	first, _ = strconv.Atoi(string(rawjson.Plain(x.GivenID(column, 0)))) // any other text fails the comparison below
	var expected []byte
	for row := range x.Len() {
		expected = strconv.AppendInt(expected[:0], int64(first+row), 10)
		if !bytes.Equal(rawjson.Plain(x.GivenID(column, row)), expected) {
			return 0, false
		}
	}
	return first, true
}

// almostKey looks for an id-like column that would be a key if it had no gaps, which are missing or repeated values. It
// ignores columns without gaps, and columns with gaps in more than a tenth of the rows. Of the rest, it returns the one
// with the fewest gaps, or "" if none is left.
func almostKey(x *index.Index, subjects []string) (name string, gaps int) {
	gaps = x.Len()/10 + 1
	for _, column := range keyCandidates(x, subjects) {
		if rankKey(columnname.Words(column.Name), valueSurvey{}, subjects) > someID {
			continue
		}
		distinct := map[string]bool{}
		for row := range x.Len() {
			if id := x.GivenID(column.Name, row); len(id) > 0 {
				distinct[string(id)] = true
			}
		}
		if own := x.Len() - len(distinct); own > 0 && own < gaps {
			name = column.Name
			gaps = own
		}
	}
	return name, gaps
}

// warnOfNumberedIDs adds a warning if the layer has no idColumn, and the feature ids that it takes from the file instead
// are just row numbers.
func (i *inspection) warnOfNumberedIDs() {
	if !i.rowNumbers.idsCountUp || i.Layer.IDColumn != "" {
		return
	}
	command := func(column string) string {
		return fmt.Sprintf("`honua layer add --update %s --id-column %s`", i.Layer.ID, column)
	}
	advice := "If a column is unique and the same in every export, run " + command("NAME")
	if better, found := chooseKey(i.keys, model.PropertyNames(i.Layer.Properties)); found {
		advice = fmt.Sprintf("%q looks stable: run %s", better.name, command(shell.QuoteIfNeeded(better.name)))
	} else if name := i.rowNumbers.almostKey; name != "" {
		advice = fmt.Sprintf("%q looks stable: fix its %s, and run %s", name,
			english.Plural(i.rowNumbers.gaps, "missing or repeated value", "missing or repeated values"), command(shell.QuoteIfNeeded(name)))
	}
	i.Findings = append(i.Findings, geo.Finding{
		Field: "idColumn", Warning: true,
		Message: "the feature ids are row numbers, which the next export may assign anew; links would then lead to other features. " + advice,
	})
}

// leaveOutRowNumbers removes row-number columns from a new layer's properties, except for a column that supplies the
// feature ids. If row numbers were published, each new export of the same rows would look like a change.
func (i *inspection) leaveOutRowNumbers() {
	layer := &i.Layer
	for _, column := range slices.Clone(layer.Properties) {
		isID := column.Name == layer.IDColumn || (layer.IDColumn == "" && column.Name == i.rowNumbers.idColumn)
		example, numbersRows := i.rowNumbers.columns[column.Name]
		if isID || !numbersRows || len(layer.Properties) == 1 { // an empty list of properties would publish every column
			continue
		}
		layer.Properties = slices.DeleteFunc(layer.Properties, func(p model.Property) bool { return p.Name == column.Name })
		i.Findings = append(i.Findings, geo.Finding{
			Field: "properties", Warning: true,
			Message: fmt.Sprintf("%q is not published, because it only numbers the rows, and would change with each export; one of its values is %.40s",
				column.Name, example),
		})
	}
}
