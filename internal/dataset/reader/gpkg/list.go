package gpkg

import (
	"context"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

// Tables lists the tables and views of a file by name, without those in which GeoPackage describes and indexes them.
func (f *Files) Tables(ctx context.Context, file reader.File) ([]reader.Table, error) {
	db, err := f.open(file)
	if err != nil {
		return nil, err
	}
	type object struct{ name, kind, definition string }
	objects, err := query(ctx, db.DB, func(o *object) []any { return []any{&o.name, &o.kind, &o.definition} },
		`SELECT name, type, upper(coalesce(sql, '')) FROM sqlite_schema WHERE type IN ('table', 'view') ORDER BY name`)
	if err != nil {
		return nil, err
	}
	var tables []reader.Table
	for _, o := range objects {
		if isInternal(o.name) {
			continue
		}
		t := reader.Table{Name: o.name}
		if o.kind == "view" || strings.HasPrefix(o.definition, "CREATE VIRTUAL") {
			source := reader.Source{Path: file.Path, Arguments: []string{reader.ArgumentPath(file.Path), o.name}}
			t.Unreadable = "it is a view or a virtual table; convert it with " + source.Command()
		}
		tables = append(tables, t)
	}
	if db.memory != nil {
		tables = append(tables, otherMembers(file)...)
	}
	return tables, nil
}

func isInternal(name string) bool {
	return slices.ContainsFunc([]string{"gpkg_", "gpkgext_", "rtree_", "sqlite_"}, func(prefix string) bool {
		return strings.HasPrefix(strings.ToLower(name), prefix)
	})
}
