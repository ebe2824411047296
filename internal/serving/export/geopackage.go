package export

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/paulmach/orb"
	"modernc.org/sqlite" // the driver "sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
)

// ErrTooLarge says that a file would exceed its limit.
var ErrTooLarge = errors.New("the file gets too large")

// ErrColumns says that a layer has more properties than a GeoPackage can have columns.
var ErrColumns = errors.New("too many columns")

const (
	// pageBytes is the SQLite page size, and therefore the size of each write. With SQLite's default of 4 KiB, the
	// finished file downloads about a third slower: Linux caches a file in chunks as large as the writes that created it,
	// and small chunks are slower to send. With 16 KiB, GDAL fetches twice as much to open a remote file, because each
	// small table has a page of its own.
	pageBytes = 8 << 10
	// minPages is enough pages for the tables of a GeoPackage without features.
	minPages = 24
	// maxColumns is the greatest number of columns in a table of SQLite.
	maxColumns = 2000
	// ownColumns is how many columns a table may need besides the layer's properties: the primary key, the geometry, and
	// a column for non-integer ids.
	ownColumns = 3
	// timestampLayout is the only timestamp format that the GeoPackage standard allows.
	timestampLayout = "2006-01-02T15:04:05.000Z"
)

// The flags in the header of a geometry (clause 2.1.3).
const (
	flagLittleEndian = 0x01
	flagEnvelope     = 0x02
	flagEmpty        = 0x10
)

// GeoPackage writes a GeoPackage 1.3 (OGC 12-128r17) with one table of features.
type GeoPackage struct {
	layer  Layer
	db     *sql.DB
	tx     *sql.Tx
	insert *sql.Stmt
	key    int    // index of the property that is the primary key, or -1
	ids    string // column for ids that are not whole numbers; empty until there is one
	bound  orb.Bound
	srid   int
	count  int  // of the features
	broken bool // Add has failed, so the file will be discarded

	table, geometry, fid string
	columns              []string // the column names of the properties
	taken                columnNames
	flat, high           bool // whether any geometry has no heights, and whether any has heights

	// These buffers are reused for each feature.
	row    *row
	shape  *wkb.Shape
	buffer []byte
	values []any
}

// Every GeoPackage has these three tables (clause 1.1). The application id is "GPKG", the version 1.3.0.
const requiredTables = `
PRAGMA application_id = 0x47504B47; PRAGMA user_version = 10300;
CREATE TABLE gpkg_spatial_ref_sys (srs_name TEXT NOT NULL, srs_id INTEGER NOT NULL PRIMARY KEY, organization TEXT NOT NULL,
  organization_coordsys_id INTEGER NOT NULL, definition TEXT NOT NULL, description TEXT);
CREATE TABLE gpkg_contents (table_name TEXT NOT NULL PRIMARY KEY, data_type TEXT NOT NULL, identifier TEXT UNIQUE, description TEXT DEFAULT '',
  last_change DATETIME NOT NULL DEFAULT (strftime('%Y-%m-%dT%H:%M:%fZ','now')), min_x DOUBLE, min_y DOUBLE, max_x DOUBLE, max_y DOUBLE, srs_id INTEGER,
  CONSTRAINT fk_gc_r_srs_id FOREIGN KEY (srs_id) REFERENCES gpkg_spatial_ref_sys(srs_id));
CREATE TABLE gpkg_geometry_columns (table_name TEXT NOT NULL, column_name TEXT NOT NULL, geometry_type_name TEXT NOT NULL, srs_id INTEGER NOT NULL,
  z TINYINT NOT NULL, m TINYINT NOT NULL, CONSTRAINT pk_geom_cols PRIMARY KEY (table_name, column_name), CONSTRAINT uk_gc_table_name UNIQUE (table_name),
  CONSTRAINT fk_gc_tn FOREIGN KEY (table_name) REFERENCES gpkg_contents(table_name),
  CONSTRAINT fk_gc_srs FOREIGN KEY (srs_id) REFERENCES gpkg_spatial_ref_sys (srs_id));
INSERT INTO gpkg_spatial_ref_sys VALUES ('Undefined Cartesian', -1, 'NONE', -1, 'undefined', NULL), ('Undefined geographic', 0, 'NONE', 0, 'undefined', NULL);`

// NewGeoPackage begins a new file, which can have at most limit bytes. There must be no file at the path. After ctx has
// ended, the writer cannot continue.
func NewGeoPackage(ctx context.Context, path string, layer Layer, limit int64) (*GeoPackage, error) {
	name := url.URL{Scheme: "file", Path: filepath.ToSlash(path), RawQuery: url.Values{"_pragma": {
		fmt.Sprintf("page_size(%d)", pageBytes), fmt.Sprintf("max_page_count(%d)", max(minPages, limit/pageBytes)),
		// If the file is not completed, it is useless, so nothing protects it against a crash.
		"journal_mode(OFF)", "synchronous(OFF)", "cache_size(-4096)",
	}}.Encode()}
	db, err := sql.Open("sqlite", name.String())
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(1)
	g := &GeoPackage{
		layer: layer, db: db, key: -1, srid: layer.epsg(), taken: columnNames{}, bound: wkb.EmptyBound(),
		row: newRow(layer), shape: newShape(layer), values: make([]any, 0, len(layer.Properties)+ownColumns),
	}
	if err := g.begin(ctx); err != nil {
		return nil, errors.Join(g.failed(err), db.Close())
	}
	return g, nil
}

func (g *GeoPackage) begin(ctx context.Context) error {
	if _, err := g.db.ExecContext(ctx, requiredTables); err != nil {
		return err
	}
	var err error
	g.tx, err = g.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	for _, code := range slices.Compact([]int{geo.WGS84, g.srid}) {
		definition, known := projection.Definition(code)
		if !known {
			definition = "undefined"
		}
		if err := g.run(ctx, "INSERT INTO gpkg_spatial_ref_sys VALUES (?, ?, 'EPSG', ?, ?, NULL)", "EPSG:"+strconv.Itoa(code), code, code, definition); err != nil {
			return err
		}
	}
	return g.createTable(ctx)
}

func (g *GeoPackage) run(ctx context.Context, statement string, args ...any) error {
	_, err := g.tx.ExecContext(ctx, statement, args...)
	return err
}

// statement is SQL with its arguments.
type statement struct {
	text string
	args []any
}

func query(text string, args ...any) statement { return statement{text, args} }

func (g *GeoPackage) runAll(ctx context.Context, statements ...statement) error {
	for _, s := range statements {
		if err := g.run(ctx, s.text, s.args...); err != nil {
			return err
		}
	}
	return nil
}

// isPrimaryKey reports whether a property is stored only as the table's primary key. GDAL and GeoPandas hide that column,
// so a key with a name of its own is an ordinary column, beside a `fid` with the same values.
func (g *GeoPackage) isPrimaryKey(p model.Property) bool {
	isKey := p.Name != "" && p.Name == g.layer.Key && p.Type == "integer"
	return isKey && strings.EqualFold(p.Name, "fid")
}

// createTable creates the table of features, and the tables that describe it.
func (g *GeoPackage) createTable(ctx context.Context) error {
	kind := strings.ToUpper(g.layer.GeometryType)
	if kind == "" {
		kind = "GEOMETRY"
	}
	g.key = slices.IndexFunc(g.layer.Properties, g.isPrimaryKey)
	if needed := len(g.layer.Properties) + ownColumns; needed > maxColumns {
		return fmt.Errorf("%w: %d, and at most %d are possible", ErrColumns, needed, maxColumns)
	}
	g.nameColumns()
	var columns []string
	if g.key < 0 {
		columns = append(columns, stored.Quote(g.fid)+" INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL")
	}
	columns = append(columns, stored.Quote(g.geometry)+" "+kind)
	for i, p := range g.layer.Properties {
		declared := columnType(p.Type)
		if i == g.key {
			declared = "INTEGER PRIMARY KEY AUTOINCREMENT NOT NULL"
		}
		columns = append(columns, stored.Quote(g.columns[i])+" "+declared)
	}
	table := g.table
	updated := g.layer.Updated
	if updated.IsZero() {
		updated = time.Now()
	}
	identifier := cmp.Or(g.layer.Title, g.layer.Name)
	metadata := slices.Concat([]statement{query(countTable), query(extensionsTable)}, g.layerMetadata(), g.columnMetadata())
	required := []statement{
		query("CREATE TABLE " + stored.Quote(table) + " (" + strings.Join(columns, ", ") + ")"),
		query("INSERT INTO gpkg_contents (table_name, data_type, identifier, description, last_change, srs_id) VALUES (?, 'features', ?, ?, ?, ?)",
			table, identifier, g.layer.Description, updated.UTC().Format(timestampLayout), g.srid),
		query("INSERT INTO gpkg_geometry_columns VALUES (?, ?, ?, ?, 0, 0)", table, g.geometry, kind, g.srid),
	}
	if err := g.runAll(ctx, slices.Concat(required, metadata)...); err != nil {
		return err
	}
	return g.prepare(ctx)
}

// nameColumns chooses the names of the table and its columns. The table must not have a name that SQLite or the standard
// reserves.
func (g *GeoPackage) nameColumns() {
	g.table = g.layer.Name
	for _, reserved := range []string{"sqlite_", "gpkg_", "rtree_"} {
		if strings.HasPrefix(strings.ToLower(g.table), reserved) {
			g.table = "layer_" + g.layer.Name
		}
	}
	for _, p := range g.layer.Properties {
		g.columns = append(g.columns, g.taken.take(p.Name))
	}
	g.geometry = g.taken.take("geom")
	if g.key < 0 {
		g.fid = g.taken.take("fid")
	} else {
		g.fid = g.columns[g.key]
	}
}

// prepare prepares the statement that adds a feature: its geometry, its properties, and its id.
func (g *GeoPackage) prepare(ctx context.Context) error {
	columns := []string{stored.Quote(g.geometry)}
	for _, name := range g.columns {
		columns = append(columns, stored.Quote(name))
	}
	if g.key < 0 {
		columns = append(columns, stored.Quote(g.fid))
	}
	if g.ids != "" {
		columns = append(columns, stored.Quote(g.ids))
	}
	if g.insert != nil {
		if err := g.insert.Close(); err != nil {
			return err
		}
	}
	var err error
	statement := "INSERT INTO " + stored.Quote(g.table) + " (" + strings.Join(columns, ", ") + ") VALUES (?" + strings.Repeat(", ?", len(columns)-1) + ")" //nolint:gosec // the names are quoted
	g.insert, err = g.tx.PrepareContext(ctx, statement)
	return err
}

// columnType returns the type of a property's column (table 1 of the standard).
func columnType(propertyType string) string {
	switch propertyType {
	case "integer", "date", "datetime", "boolean":
		return strings.ToUpper(propertyType)
	case "number":
		return "DOUBLE"
	}
	return "TEXT"
}

// Add writes a feature.
func (g *GeoPackage) Add(ctx context.Context, text []byte) error {
	if err := g.add(ctx, text); err != nil {
		g.broken = true
		return err
	}
	g.count++
	return nil
}

func (g *GeoPackage) add(ctx context.Context, text []byte) error {
	if err := g.row.read(text); err != nil {
		return err
	}
	if misfit := g.row.misfit(); misfit != nil {
		return misfit
	}
	blob, err := g.blob(g.row.geometry)
	if err != nil {
		return err
	}
	values := append(g.values[:0], blob)
	for i, p := range g.layer.Properties {
		values = append(values, columnValue(p.Type, g.row.values[i]))
	}
	// With a cancellable context, the SQLite driver would start a goroutine for each row. Cancellation still ends the
	// transaction, which was begun with the original context.
	ctx = context.WithoutCancel(ctx)
	if g.key >= 0 {
		key := g.layer.Properties[g.key].Name
		if _, whole := values[g.key+1].(int64); !whole { // the key must be an integer, and SQLite would replace NULL with a new one
			return &Misfit{Property: key}
		}
		if _, err = g.insert.ExecContext(ctx, values...); hasCode(err, sqlite3.SQLITE_CONSTRAINT) {
			return &Misfit{Property: key} // two features have the same key
		}
		return g.failed(err)
	}
	if number, notWhole := strconv.ParseInt(string(g.row.id), 10, 64); notWhole == nil {
		err := g.addRow(ctx, values, number, nil)
		if !hasCode(err, sqlite3.SQLITE_CONSTRAINT) {
			return g.failed(err)
		} // another feature has this id, or another row got this number as its key
	}
	var own any
	if !rawjson.IsNull(g.row.id) {
		own = string(textOf(g.row.id))
	}
	return g.failed(g.addRow(ctx, values, nil, own))
}

// addRow writes a row. Its key is the feature's id, or any number if key is nil. An id that cannot be the key is written
// to a separate column, which is added with the first such feature.
func (g *GeoPackage) addRow(ctx context.Context, values []any, key, id any) error {
	if id != nil && g.ids == "" {
		g.ids = g.taken.take("id")
		if err := g.run(ctx, "ALTER TABLE "+stored.Quote(g.table)+" ADD COLUMN "+stored.Quote(g.ids)+" TEXT"); err != nil {
			return err
		}
		if err := g.prepare(ctx); err != nil {
			return err
		}
	}
	values = append(values, key)
	if g.ids != "" {
		values = append(values, id)
	}
	_, err := g.insert.ExecContext(ctx, values...)
	return err
}

// columnValue converts a JSON value to the Go value to store in a column of propertyType. The caller must have checked
// with row.misfit that the column can hold the value.
func columnValue(propertyType string, value []byte) any {
	if rawjson.IsNull(value) {
		return nil
	}
	switch propertyType {
	case "integer":
		return integerOf(value)
	case "number":
		return numberOf(value)
	case "boolean":
		return booleanOf(value)
	case "date":
		return timeOf(value).Format(time.DateOnly)
	case "datetime":
		return timeOf(value).Format(timestampLayout)
	}
	return string(textOf(value))
}

// blob encodes a geometry as clause 2.1.3 of the GeoPackage standard specifies. It returns nil for a null geometry.
// Points and empty geometries are encoded without an envelope.
func (g *GeoPackage) blob(geometry wkb.Object) (any, error) {
	if len(geometry.Type) == 0 {
		return nil, nil
	}
	shape := g.shape
	if err := shape.Read(geometry); err != nil {
		return nil, err
	}
	if misfit := g.observeType(shape.Type); misfit != nil {
		return nil, misfit
	}
	flags := byte(flagLittleEndian)
	bound := shape.Bound
	switch {
	case bound.IsEmpty():
		flags |= flagEmpty
	case shape.Type != "Point":
		flags |= flagEnvelope
	}
	out := binary.LittleEndian.AppendUint32(append(g.buffer[:0], 'G', 'P', 0, flags), uint32(int32(g.srid)))
	if flags&flagEnvelope != 0 {
		for _, v := range []float64{bound.Min[0], bound.Max[0], bound.Min[1], bound.Max[1]} {
			out = binary.LittleEndian.AppendUint64(out, math.Float64bits(v))
		}
	}
	g.bound = wkb.Union(g.bound, bound)
	g.high = g.high || shape.HasZ
	g.flat = g.flat || !shape.HasZ
	g.buffer = append(out, shape.WKB...)
	return g.buffer, nil
}

// observeType returns a Misfit unless the geometry column has the narrowest type for all geometries so far. A layer's
// definition is more lenient than the standard: a layer of polygons may have multipolygons too.
func (g *GeoPackage) observeType(found string) *Misfit {
	if g.layer.typeObserved {
		found = commonType(g.layer.GeometryType, found)
	}
	g.layer.typeObserved = true
	if found == g.layer.GeometryType {
		return nil
	}
	return &Misfit{GeometryType: found}
}

// Close completes the file with the extent, the number and the spatial index of its features.
func (g *GeoPackage) Close(ctx context.Context) error {
	if err := g.complete(ctx); err != nil {
		return errors.Join(g.failed(err), g.tx.Rollback(), g.db.Close())
	}
	return errors.Join(g.failed(g.tx.Commit()), g.db.Close())
}

func (g *GeoPackage) complete(ctx context.Context) error {
	if g.high {
		heights := 1 // GeoPackage's z flag: 1 if all geometries have heights, 2 if only some do
		if g.flat {
			heights = 2
		}
		if err := g.run(ctx, "UPDATE gpkg_geometry_columns SET z = ?", heights); err != nil {
			return err
		}
	}
	if g.bound.Min[0] <= g.bound.Max[0] {
		err := g.run(ctx, "UPDATE gpkg_contents SET min_x = ?, min_y = ?, max_x = ?, max_y = ?", g.bound.Min[0], g.bound.Min[1], g.bound.Max[0], g.bound.Max[1])
		if err != nil {
			return err
		}
	}
	if g.broken {
		return nil
	}
	if err := g.runAll(ctx, g.featureCount()...); err != nil {
		return err
	}
	return g.addIndex(ctx, runCells)
}

// failed adds ErrTooLarge to the error of a full database.
func (g *GeoPackage) failed(err error) error {
	if hasCode(err, sqlite3.SQLITE_FULL) {
		return fmt.Errorf("%w: %w", ErrTooLarge, err)
	}
	return err
}

func hasCode(err error, code int) bool {
	refusal, ok := errors.AsType[*sqlite.Error](err)
	return ok && refusal.Code()&0xff == code
}

// commonType returns the narrowest type of a column that holds geometries of two types. Single geometries can be promoted
// to their multi type.
func commonType(a, b string) string {
	single := strings.TrimPrefix(a, "Multi")
	switch {
	case a == b:
		return a
	case single == strings.TrimPrefix(b, "Multi"):
		return "Multi" + single
	}
	return "Geometry"
}
