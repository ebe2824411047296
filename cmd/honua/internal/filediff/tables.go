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
	"github.com/honua-io/honua-gitops/internal/dataset/reader/jsonfile"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/shapefile"
	"github.com/honua-io/honua-gitops/internal/fileformat"
	"github.com/honua-io/honua-gitops/internal/format"
)

// tables returns the datasets in a file. It returns none if the format has only one, or if the file is damaged: its reader
// then names the cause.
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
		case fileformat.JSON:
			options := reader.Options{Dialect: format.DialectNewest, Records: o.Records, X: o.X, Y: o.Y, WKT: o.WKT, SRID: o.SRID}
			tables, err = jsonfile.Tables(reader.Input{File: file, Options: options})
		}
		if err != nil {
			tables = nil
		}
		return nil
	})
	return tables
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
	return slices.ContainsFunc([]string{t.Name, path.Base(t.Name)}, func(own string) bool {
		return strings.EqualFold(own, name) || strings.EqualFold(own+".shp", name)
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

// matchTables pairs the readable tables of two versions by their names. The only tables of both are a pair under any name.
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
	oldTables, newTables := old.tables(ctx, c.options), next.tables(ctx, c.options)
	oldLists := len(oldTables) > 0
	c.newLists = len(newTables) > 0
	count := max(len(readableNames(oldTables)), len(readableNames(newTables)))
	c.hasSeveral = count > 1
	if old.format(c.options) == fileformat.JSON || next.format(c.options) == fileformat.JSON {
		if !c.announceLists(readableNames(slices.Concat(oldTables, newTables)), count, max(old.size(), next.size())) {
			return nil, nil
		}
	} else if len(c.options.Tables) > 0 && count > 0 {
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
		if !cannotHoldMapData(t.Name) {
			c.report.skip(c.name(), t.Name, t.Unreadable)
		}
	}
	oldNames, newNames := readableNames(oldTables), readableNames(newTables)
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

// announceLists names the lists of a JSON file if it has several. Each costs a pass over the whole file, so it skips a
// large file with many, and returns false then.
func (c *comparison) announceLists(names []string, count int, size int64) bool {
	const maxLists, maxBytes = 20, 256 << 20
	slices.Sort(names)
	advice := "set --records to one of " + cell.List(slices.Compact(names))
	if count > maxLists && int64(count)*size > maxBytes {
		c.report.skip(c.name(), "", "too many lists could be the records; "+advice)
		return false
	}
	if count > 1 {
		c.notes = append(c.notes, "several lists could be the records, so each is compared; to choose, "+advice)
	}
	return true
}
