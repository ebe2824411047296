package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/model"
)

// table describes one table of a file. It is immutable.
type table struct {
	name     string // as the file spells it; empty if there is no such table
	columns  []column
	key      string // the integer primary key; empty if there is none
	geometry string // the geometry column's name; empty if the table has no features
	kind     string // the geometry column's type, such as MULTIPOLYGON; empty if the file does not say it
	tree     tree
	others   []string // names for a suggestion if the table does not exist

	srid    int                // the EPSG code, or the file's own number if there is none; 0 if the file does not say it
	system  *projection.System // nil if coordinates of the system cannot be converted
	problem string             // why system is nil
	assumed bool               // the file does not say the system, so the layer's is used
}

// tree is an index of boxes, in the form of GeoPackage or SpatiaLite.
type tree struct{ name, id, minX, maxX, minY, maxY string }

// condition returns SQL for the rows of a table whose boxes intersect another one. Its arguments are the other box's
// minx, maxx, miny and maxy.
func (t tree) condition(key string) string {
	return stored.Quote(key) + " IN (SELECT " + t.id + " FROM " + stored.Quote(t.name) + " WHERE " + t.maxX + " >= ? AND " + t.minX +
		" <= ? AND " + t.maxY + " >= ? AND " + t.minY + " <= ?)"
}

func (t *table) column(name string) *column {
	for i := range t.columns {
		if t.columns[i].name == name {
			return &t.columns[i]
		}
	}
	for i := range t.columns { // SQLite ignores case too
		if strings.EqualFold(t.columns[i].name, name) {
			return &t.columns[i]
		}
	}
	return nil
}

// tableKey holds everything on which the description of a table depends.
type tableKey struct {
	name, geometry string
	srid           int
}

// table returns the description of a layer's table. It reads the file only the first time.
func (f *file) table(ctx context.Context, layer *model.Layer) (*table, error) {
	key := tableKey{layer.Table, layer.GeometryColumn, layer.SRID}
	f.mu.Lock()
	known := f.tables[key]
	f.mu.Unlock()
	if known != nil {
		return known, nil
	}
	describe := describeFeatures
	if f.plain {
		describe = describePlain
	}
	t, err := describe(ctx, f.db, layer)
	if err != nil {
		return nil, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.tables[key] = t
	return t, nil
}

// Statements with the tables and columns of the standard. Values are bound.
const (
	selectContents = `
SELECT c.table_name, coalesce(g.column_name, ''), coalesce(g.geometry_type_name, ''),
       coalesce(CASE WHEN upper(s.organization) = 'EPSG' THEN s.organization_coordsys_id ELSE s.srs_id END, 0), coalesce(s.definition, '')
FROM gpkg_contents c
LEFT JOIN gpkg_geometry_columns g ON lower(g.table_name) = lower(c.table_name)
LEFT JOIN gpkg_spatial_ref_sys s ON s.srs_id = g.srs_id
WHERE lower(c.table_name) = lower(?) AND c.data_type = 'features'`
	selectFeatureTables = `SELECT table_name FROM gpkg_contents WHERE data_type = 'features' ORDER BY table_name LIMIT 200`
	selectColumns       = `SELECT name, type, pk, "notnull" FROM pragma_table_xinfo(?) WHERE hidden <> 1 ORDER BY cid`
	selectUnique        = `
SELECT min(i.name) FROM pragma_index_list(?) l, pragma_index_info(l.name) i
WHERE l."unique" = 1 AND l.partial = 0 GROUP BY l.name HAVING count(*) = 1 AND min(i.name) IS NOT NULL` // the columns of an index on an expression have no name
	selectTree = `SELECT name FROM sqlite_master WHERE type = 'table' AND lower(name) = lower(?) AND sql LIKE 'CREATE VIRTUAL TABLE%rtree%'`
)

// describeFeatures describes a table with features of a GeoPackage.
func describeFeatures(ctx context.Context, db *sql.DB, layer *model.Layer) (*table, error) {
	t := &table{}
	var srid int
	var definition string
	err := db.QueryRowContext(ctx, selectContents, layer.Table).Scan(&t.name, &t.geometry, &t.kind, &srid, &definition)
	if errors.Is(err, sql.ErrNoRows) {
		t.others, err = texts(ctx, db, selectFeatureTables)
		return t, err
	}
	if err != nil {
		return nil, err
	}
	t.setSystem(srid, definition, layer)
	if err := t.readDeclared(ctx, db); err != nil {
		return nil, err
	}
	if err := t.readTypes(ctx, db); err != nil {
		return nil, err
	}
	return t, t.findTree(ctx, db, tree{"rtree_" + t.name + "_" + t.geometry, "id", "minx", "maxx", "miny", "maxy"})
}

// undefined reports whether a GeoPackage uses the number for an unknown reference system.
func undefined(srid int) bool { return srid <= 0 || srid == 99999 }

// setSystem sets the reference system of a table's geometries. If the file does not say it, the layer's is used.
func (t *table) setSystem(srid int, definition string, layer *model.Layer) {
	t.srid = srid
	if srid == geo.WGS84Heights {
		t.srid = geo.WGS84
	}
	if undefined(srid) {
		t.srid = geo.CRS{SRID: layer.SRID}.EPSG()
		t.assumed = true
		definition = ""
	}
	var err error
	t.system, err = projection.NodeFileRules().ByCode(t.srid)
	if err != nil && definition != "" {
		t.system, err = projection.NodeFileRules().Parse(definition)
	}
	if err != nil {
		t.problem = err.Error()
	}
}

func (t *table) findTree(ctx context.Context, db *sql.DB, wanted tree) error {
	trees, err := texts(ctx, db, selectTree, wanted.name)
	if err == nil && len(trees) == 1 && t.key != "" {
		t.tree = wanted
		t.tree.name = trees[0]
	}
	return err
}

// readTypes finds out which types the columns have, and which are unique.
func (t *table) readTypes(ctx context.Context, db *sql.DB) error {
	for i := range t.columns {
		c := &t.columns[i]
		shows, known := stored.TypeOf(c.declared)
		if !known && c.name != t.geometry {
			// The declared type says nothing, so the values of the first rows decide.
			classes, err := texts(ctx, db, "SELECT DISTINCT typeof(v) FROM (SELECT "+stored.Quote(c.name)+" AS v FROM "+stored.Quote(t.name)+
				" WHERE v IS NOT NULL LIMIT 1000)")
			if err != nil {
				return err
			}
			shows = typeOfValues(classes)
		}
		c.shows = shows
		if shows == "integer" && !c.narrow() {
			statement := "SELECT EXISTS (SELECT 1 FROM (SELECT " + stored.Quote(c.name) + " AS v FROM " + stored.Quote(t.name) +
				" LIMIT 1000) WHERE typeof(v) = 'integer' AND v NOT BETWEEN -9007199254740992 AND 9007199254740992)"
			if err := db.QueryRowContext(ctx, statement).Scan(&c.huge); err != nil {
				return err
			}
		}
	}
	unique, err := texts(ctx, db, selectUnique, t.name)
	if err != nil {
		return err
	}
	for i := range t.columns {
		c := &t.columns[i]
		if !slices.Contains(unique, c.name) {
			continue
		}
		c.unique = true
		if !c.notNull { // it may have no nulls anyway, which the index shows quickly
			var nulls bool
			statement := "SELECT EXISTS (SELECT 1 FROM " + stored.Quote(t.name) + " WHERE " + stored.Quote(c.name) + " IS NULL)"
			if err := db.QueryRowContext(ctx, statement).Scan(&nulls); err != nil {
				return err
			}
			c.notNull = !nulls
		}
	}
	return nil
}

// readDeclared reads the names and declared types of the columns, and the primary key.
func (t *table) readDeclared(ctx context.Context, db *sql.DB) error {
	rows, err := db.QueryContext(ctx, selectColumns, t.name)
	if err != nil {
		return err
	}
	defer func() { _ = rows.Close() }() // rows.Err returns the error
	keys := 0
	for rows.Next() {
		var c column
		var primary int
		if err := rows.Scan(&c.name, &c.declared, &primary, &c.notNull); err != nil {
			return err
		}
		c.declared, _, _ = strings.Cut(strings.ToUpper(c.declared), "(")
		c.declared = strings.TrimSpace(c.declared)
		if primary > 0 {
			keys++
			if shows, _ := stored.TypeOf(c.declared); shows == "integer" {
				t.key = c.name
			}
		}
		t.columns = append(t.columns, c)
	}
	if keys != 1 {
		t.key = ""
	}
	if c := t.column(t.key); c != nil {
		c.unique = true
		c.notNull = true
	}
	return rows.Err()
}

// texts returns the first column of a result.
func texts(ctx context.Context, db *sql.DB, statement string, args ...any) ([]string, error) {
	rows, err := db.QueryContext(ctx, statement, args...)
	if err != nil {
		return nil, err
	}
	defer func() { _ = rows.Close() }() // rows.Err returns the error
	var list []string
	for rows.Next() {
		var text string
		if err := rows.Scan(&text); err != nil {
			return nil, err
		}
		list = append(list, text)
	}
	return list, rows.Err()
}
