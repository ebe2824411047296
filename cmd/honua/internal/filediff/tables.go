package filediff

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/shapefile"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// tables returns the datasets in a GeoPackage, a workbook or an archive. It returns nil for other formats, and for a damaged file, whose
// error is reported later, when the file is read.
func (s *staged) tables(ctx context.Context, o Options) (tables []reader.Table) {
	if !s.exists() {
		return nil
	}
	_ = s.withMain(func(file reader.File) (err error) {
		switch s.format(o) {
		case fileformat.GeoPackage:
			tables, err = s.workspace.packages.Tables(ctx, file)
		case fileformat.Shapefile:
			tables, err = shapefile.Tables(file)
		case fileformat.Excel:
			tables, err = s.workspace.workbooks.Tables(ctx, reader.Input{File: file, Options: o.headerOptions()})
		}
		if err != nil {
			tables = nil
		}
		return nil
	})
	return tables
}

// headerOptions returns what a reader needs to find the coordinates in a header.
func (o Options) headerOptions() reader.Options {
	return reader.Options{X: o.X, Y: o.Y, WKT: o.WKT, Range: o.Range, SRID: o.SRID, Dialect: model.NewestDialect, ForReview: true}
}

// format returns the name of the format in which the file is read, or "".
func (s *staged) format(o Options) string { return cmp.Or(o.Type, s.sourceType) }

// selectTables applies --table to the tables of both versions. It fails, and returns all, if a name fits none.
func selectTables(old, next []reader.Table, wanted []string) (_, _ []reader.Table, err error) {
	all := slices.Concat(old, next)
	for _, name := range wanted {
		if !slices.ContainsFunc(all, func(t reader.Table) bool { return isCalled(t, name) }) {
			err = fmt.Errorf("it has no table %q; set --table to one of %s", name, cell.List(tableNames(all)))
		}
	}
	isUnwanted := func(t reader.Table) bool {
		return !slices.ContainsFunc(wanted, func(name string) bool { return isCalled(t, name) })
	}
	if !slices.ContainsFunc(all, func(t reader.Table) bool { return !isUnwanted(t) }) {
		return old, next, err
	}
	return slices.DeleteFunc(old, isUnwanted), slices.DeleteFunc(next, isUnwanted), err
}

// isCalled accepts the name of a Shapefile in an archive with or without its folder and its extension.
func isCalled(t reader.Table, name string) bool {
	rules := reader.Options{Dialect: model.NewestDialect}
	return slices.ContainsFunc([]string{t.Name, path.Base(t.Name)}, func(own string) bool {
		return rules.SameName(own, name) || rules.SameName(own+".shp", name)
	})
}

func tableNames(tables []reader.Table) (names []string) {
	for _, t := range tables {
		names = append(names, t.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// tablePair is the name of a table in both versions of a file. The name is empty for a file that lists no tables.
type tablePair struct {
	old, next       string
	hasOld, hasNext bool
}

func (p tablePair) name() string { return cmp.Or(p.next, p.old) }

// matchTables pairs the readable tables of two versions by their names. If each version has exactly one table, the two
// are paired even if their names differ.
func matchTables(old, next []string) (pairs []tablePair) {
	if len(old) == 1 && len(next) == 1 {
		return []tablePair{{old[0], next[0], true, true}}
	}
	for _, name := range next {
		pairs = append(pairs, tablePair{next: name, hasNext: true})
	}
	// The folder in an archive often has the date of the export in its name.
	for _, keyOf := range []func(string) string{strings.Clone, func(name string) string { return strings.ToLower(path.Base(name)) }} {
		free := map[string]*tablePair{}
		for i := range pairs {
			if !pairs[i].hasOld {
				free[keyOf(pairs[i].next)] = &pairs[i]
			}
		}
		old = slices.DeleteFunc(slices.Clone(old), func(name string) bool {
			p := free[keyOf(name)]
			if p == nil || p.hasOld {
				return false
			}
			p.old = name
			p.hasOld = true
			return true
		})
	}
	for _, name := range old {
		pairs = append(pairs, tablePair{old: name, hasOld: true})
	}
	return pairs
}

func readableNames(tables []reader.Table) (names []string) {
	for _, t := range tables {
		if t.Unreadable == "" {
			names = append(names, t.Name)
		}
	}
	return names
}

// unreadableTables returns the tables of either version that no reader reads, unless they are known to be unchanged.
func unreadableTables(old, next []reader.Table) (tables []reader.Table) {
	count := map[reader.Table]int{}
	all := slices.Concat(next, old)
	for _, t := range all {
		count[reader.Table{Name: t.Name, Checksum: t.Checksum}]++
	}
	listed := map[string]bool{}
	for _, t := range all {
		isUnchanged := t.Checksum != "" && count[reader.Table{Name: t.Name, Checksum: t.Checksum}] > 1
		if t.Unreadable != "" && !isUnchanged && !listed[t.Name] {
			listed[t.Name] = true
			tables = append(tables, t)
		}
	}
	return tables
}

// listTables returns the tables to compare, and reports those that cannot be.
func (c *comparison) listTables(ctx context.Context, old, next *staged) ([]tablePair, error) {
	oldTables, newTables := c.listRecords(ctx, old, next)
	oldTables = append(oldTables, old.tables(ctx, c.options)...)
	newTables = append(newTables, next.tables(ctx, c.options)...)
	oldLists := len(oldTables) > 0
	c.newLists = len(newTables) > 0
	count := max(len(readableNames(oldTables)), len(readableNames(newTables)))
	c.hasSeveral = count > 1
	hasRecords := old.isJSON(c.options) || next.isJSON(c.options)
	if len(c.options.Tables) == 0 {
		if err := cmp.Or(old.describe(ctx, c.options, oldTables, newTables), next.describe(ctx, c.options, newTables, oldTables)); err != nil {
			return nil, err
		}
	} else if count > 0 && !hasRecords {
		var err error
		oldTables, newTables, err = selectTables(oldTables, newTables, c.options.Tables)
		if err != nil && c.isMeant {
			return nil, err
		}
		if err != nil {
			c.notes = append(c.notes, "--table does not fit this file: "+err.Error())
		}
	}
	for _, t := range unreadableTables(oldTables, newTables) {
		if hasRecords || !cannotHoldMapData(t.Name) {
			c.report.skip(c.name(), t.Name, t.Unreadable)
		}
	}
	oldNames := readableNames(oldTables)
	newNames := readableNames(newTables)
	// A version lists no tables if it is damaged, or if all its lists of records are empty. Then it is read under the
	// names of the other one.
	sameFormat := old.format(c.options) == next.format(c.options)
	switch {
	case !old.exists() || oldLists:
	case sameFormat && len(newNames) > 0:
		oldNames = newNames
	default:
		oldNames = []string{""}
	}
	switch {
	case !next.exists() || c.newLists:
	case sameFormat && len(oldNames) > 0:
		newNames = oldNames
	default:
		newNames = []string{""}
	}
	return matchTables(oldNames, newNames), nil
}

// describe adds to s.rest the content of a GeoPackage or an archive that is not a table, such as metadata. `own` lists
// the tables in this version of the file, and `others` lists those in the other version.
func (s *staged) describe(ctx context.Context, o Options, own, others []reader.Table) error {
	if len(own) == 0 || len(others) == 0 {
		return nil
	}
	switch s.format(o) {
	case fileformat.Shapefile:
		s.describeMembers(own)
	case fileformat.GeoPackage:
		s.describeMembers(own)
		inBoth := map[string]bool{} // an added or removed table is reported separately
		for _, t := range others {
			inBoth[t.Name] = true
		}
		return s.withMain(func(file reader.File) error { return s.workspace.packages.AddMetadata(ctx, file, inBoth, s.rest) })
	}
	return nil
}

// describeMembers adds the documents and styles in an archive to s.rest.
func (s *staged) describeMembers(tables []reader.Table) {
	for _, t := range tables {
		if t.Unreadable != "" && cannotHoldMapData(t.Name) && !followsFromFeatures(t.Name) {
			s.rest.AddToFile(path.Base(t.Name), reader.BinaryValue([]byte(t.Checksum)))
		}
	}
}

// renaming returns an OtherChange with the old and the new name if the file's only table was renamed, and otherwise
// nil. It also returns nil for a Shapefile in an archive, whose table name is merely a file name.
func (c *comparison) renaming(table tablePair) []OtherChange {
	kind := c.after.source.Type
	isRenamed := table.hasOld && table.hasNext && table.old != table.next && kind == c.before.source.Type
	if !isRenamed || kind == fileformat.Shapefile || table.old == "" || table.next == "" {
		return nil
	}
	name := "name of the table"
	if kind == fileformat.JSON {
		name = "path of the records"
	}
	return []OtherChange{{Name: name, Before: rawjson.Quote(table.old), After: rawjson.Quote(table.next), isKnown: true}}
}
