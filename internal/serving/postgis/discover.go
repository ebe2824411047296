package postgis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// maxCounted is the number of rows that Discover counts.
const maxCounted = 1_000_000

// Discover implements registry.Discoverer.
func (s *source) Discover(ctx context.Context, layer model.Layer) (registry.Discovery, error) {
	d := registry.Discovery{Layer: layer}
	err := s.borrow(ctx, layer.Table, func(conn *session) error {
		t, err := s.tables.load(ctx, conn, layer.Table)
		if err == nil && t != nil && t.readable && t.usable { // otherwise Check says what is wrong
			err = t.discover(ctx, conn, &d)
		}
		if err != nil {
			return failed(ctx, s.where, err)
		}
		return nil
	})
	if err != nil || len(d.Findings) > 0 {
		return d, err
	}
	d.Findings, err = s.Check(ctx, &d.Layer)
	if err != nil || slices.ContainsFunc(d.Findings, isError) {
		return d, err
	}
	d.Extent, _ = s.Extent(ctx, &d.Layer) // a layer works without it
	d.Table, err = s.Table(ctx, &d.Layer)
	return d, err
}

func (t *table) discover(ctx context.Context, conn *session, d *registry.Discovery) error {
	layer := &d.Layer
	var geometries []string
	for _, c := range t.columns {
		kind := c.natural()
		switch {
		case c.hasType("geometry", "geography"):
			geometries = append(geometries, c.name)
		case kind != "":
			d.Columns = append(d.Columns, model.Property{Name: c.name, Type: kind})
		}
	}
	if layer.GeometryColumn == "" && len(geometries) == 1 {
		layer.GeometryColumn = geometries[0]
	}
	if !slices.Contains(geometries, layer.GeometryColumn) {
		d.Findings = []geo.Finding{{Field: "geometryColumn", Code: geo.CodeGeometry, Message: fmt.Sprintf(
			"found %d columns with geometries in %q: %q; expected one, or the name of one", len(geometries), layer.Table, geometries)}}
		return nil
	}
	if model.ValidColumn(t.key) {
		layer.IDColumn = t.idColumn(layer) // so that a new primary key does not become public
	}
	for _, p := range d.Columns {
		if t.idColumn(layer) == "" && p.Type != "json" && slices.Contains(t.unique, p.Name) && t.column(p.Name).notNull {
			layer.IDColumn = p.Name
		}
	}
	c := t.column(layer.GeometryColumn)
	layer.GeometryType = cmp.Or(layer.GeometryType, wkb.LinearType(c.geometry))
	layer.SRID = cmp.Or(layer.SRID, c.srid)
	if layer.SRID == 0 { // the type of a computed column does not say it
		statement := "SELECT " + quote(t.postgis) + ".ST_SRID(" + c.quoted + t.geometryCast + ") FROM " + t.quoted + " AS t WHERE " + c.quoted + " IS NOT NULL LIMIT 1"
		if err := conn.QueryRow(ctx, statement).Scan(&layer.SRID); err != nil && !errors.Is(err, pgx.ErrNoRows) {
			return err
		}
	}
	if layer.SRID == 0 {
		d.Findings = []geo.Finding{{Field: "srid", Code: geo.CodeSRID, Message: fmt.Sprintf("column %q names no CRS; expected its EPSG code", c.name)}}
		return nil
	}
	var err error
	d.Comments, err = t.comments(ctx, conn)
	if err != nil {
		return err
	}
	err = conn.QueryRow(ctx, "SELECT count(*) FROM (SELECT FROM "+t.quoted+" LIMIT $1) s", maxCounted).Scan(&d.Count)
	d.Estimated = d.Count == maxCounted
	if d.Estimated {
		d.Count = max(d.Count, int(t.rows))
	}
	return err
}

const selectComments = `
SELECT coalesce(a.attname::text, ''), d.description
FROM pg_catalog.pg_description d
LEFT JOIN pg_catalog.pg_attribute a ON a.attrelid = d.objoid AND a.attnum = d.objsubid
WHERE d.classoid = 'pg_catalog.pg_class'::pg_catalog.regclass AND d.objoid = $1::text::pg_catalog.regclass`

// comments returns the comments on the columns by their names, and that on the table under "".
func (t *table) comments(ctx context.Context, conn *session) (map[string]string, error) {
	rows, err := conn.Query(ctx, selectComments, t.quoted)
	if err != nil {
		return nil, err
	}
	comments := map[string]string{}
	var name, text string
	_, err = pgx.ForEachRow(rows, []any{&name, &text}, func() error {
		comments[name] = text
		return nil
	})
	return comments, err
}

const selectTables = `
SELECT n.nspname::text, c.relname::text, pg_catalog.pg_table_is_visible(c.oid),
       EXISTS (SELECT FROM pg_catalog.pg_attribute a JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
               WHERE a.attrelid = c.oid AND NOT a.attisdropped
                 AND t.typoutput IN (SELECT typoutput FROM pg_catalog.pg_type WHERE typname IN ('geometry', 'geography'))),
       EXISTS (SELECT FROM pg_catalog.pg_inherits WHERE inhrelid = c.oid)
FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
  AND NOT EXISTS (SELECT FROM pg_catalog.pg_depend d
                  WHERE d.classid = 'pg_catalog.pg_class'::pg_catalog.regclass AND d.objid = c.oid AND d.deptype = 'e')
ORDER BY n.nspname, c.relname`

// ListTables implements registry.TableLister.
func (s *source) ListTables(ctx context.Context) ([]registry.ListedTable, error) {
	var tables []registry.ListedTable
	err := s.inBackground(ctx, func(conn *session) error {
		rows, err := conn.Query(ctx, selectTables)
		if err != nil {
			return err
		}
		tables, err = pgx.CollectRows(rows, pgx.RowToStructByPos[registry.ListedTable])
		return err
	})
	if len(s.tables.schemas) > 0 {
		applySearchPath(tables, s.tables.schemas)
	}
	return tables, err
}

// applySearchPath replaces the server's search path by that of the connection string.
func applySearchPath(tables []registry.ListedTable, schemas []string) {
	found := map[string]string{} // the first schema that has each name
	for _, schema := range slices.Backward(schemas) {
		for _, t := range tables {
			if t.Schema == schema {
				found[t.Name] = schema
			}
		}
	}
	for i, t := range tables {
		tables[i].OnSearchPath = found[t.Name] == t.Schema
	}
}
