package export

import (
	"context"
	"database/sql"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/paulmach/orb"
	"modernc.org/sqlite" // the driver "sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// ErrTooLarge says that a file would exceed its limit.
var ErrTooLarge = errors.New("the file gets too large")

// ErrColumns says that a layer has more properties than a GeoPackage can have columns.
var ErrColumns = errors.New("too many columns")

const (
	// pageBytes is the size of a page in the database.
	pageBytes = 4096
	// maxColumns is the greatest number of columns in a table of SQLite.
	maxColumns = 2000
)

// Misfit says that the values of a property do not fit its column. The file has to be made again, with another Layer.
type Misfit struct {
	// Property is the name of the property.
	Property string
	// Type is the type that the column needs: number or string. If it is empty, the property cannot be the key.
	Type string
}

func (m *Misfit) Error() string {
	return "the values of the property " + strconv.Quote(m.Property) + " need another column"
}

// Adapted returns the layer with a column that takes the values of the misfit.
func (l Layer) Adapted(m *Misfit) Layer {
	l.Properties = slices.Clone(l.Properties)
	for i := range l.Properties {
		if l.Properties[i].Name == m.Property && m.Type != "" {
			l.Properties[i].Type = m.Type
		}
	}
	if l.Key == m.Property {
		l.Key = ""
	}
	return l
}

// GeoPackage writes a GeoPackage 1.3 (OGC 12-128r17) with one table of features.
type GeoPackage struct {
	layer  Layer
	db     *sql.DB
	tx     *sql.Tx
	insert *sql.Stmt
	key    int    // index of the property that is the primary key, or -1
	multi  bool   // the layer has a multiple geometry type
	ids    string // column for ids that are not whole numbers; empty until there is one
	bound  orb.Bound
	srid   int

	table, geometry, fid string
	columns              []string        // of the properties
	taken                map[string]bool // all names of columns, in small letters
	flat, high           bool            // there are geometries without heights, and with heights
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
		fmt.Sprintf("page_size(%d)", pageBytes), fmt.Sprintf("max_page_count(%d)", max(64, limit/pageBytes)),
		// If the file is not completed, it is useless, so nothing protects it against a crash.
		"journal_mode(OFF)", "synchronous(OFF)", "cache_size(-4096)",
	}}.Encode()}
	db, err := sql.Open("sqlite", name.String())
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(1)
	g := &GeoPackage{layer: layer, db: db, key: -1, srid: layer.epsg(), taken: map[string]bool{}, bound: orb.Bound{
		Min: orb.Point{math.Inf(1), math.Inf(1)}, Max: orb.Point{math.Inf(-1), math.Inf(-1)},
	}}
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

// createTable makes the table of features. If the key of the layer is a whole number, it becomes the primary key.
func (g *GeoPackage) createTable(ctx context.Context) error {
	kind := strings.ToUpper(g.layer.GeometryType)
	if kind == "" {
		kind = "GEOMETRY"
	}
	g.multi = strings.HasPrefix(kind, "MULTI")
	for i, p := range g.layer.Properties {
		if p.Name != "" && p.Name == g.layer.Key && p.Type == "integer" {
			g.key = i
		}
	}
	if needed := len(g.layer.Properties) + 3; needed > maxColumns { // with those for the key, the geometry and ids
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
	for _, step := range []struct {
		statement string
		args      []any
	}{
		{"CREATE TABLE " + stored.Quote(table) + " (" + strings.Join(columns, ", ") + ")", nil},
		{"INSERT INTO gpkg_contents (table_name, data_type, identifier, description, srs_id) VALUES (?, 'features', ?, ?, ?)",
			[]any{table, g.layer.Name, g.layer.Description, g.srid}},
		{"INSERT INTO gpkg_geometry_columns VALUES (?, ?, ?, ?, 0, 0)", []any{table, g.geometry, kind, g.srid}},
	} {
		if err := g.run(ctx, step.statement, step.args...); err != nil {
			return err
		}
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
		g.columns = append(g.columns, g.free(p.Name))
	}
	g.geometry = g.free("geom")
	if g.key < 0 {
		g.fid = g.free("fid")
	}
}

// free returns a name for a further column. If there is a column of this name, a number is added. SQLite ignores case.
func (g *GeoPackage) free(wanted string) string {
	name := wanted
	for n := 2; g.taken[strings.ToLower(name)]; n++ {
		name = wanted + "_" + strconv.Itoa(n)
	}
	g.taken[strings.ToLower(name)] = true
	return name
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
	f, err := parse(text)
	if err != nil {
		return err
	}
	shape, err := g.shape(f.Geometry)
	if err != nil {
		return err
	}
	values := []any{shape}
	for _, p := range g.layer.Properties {
		value := f.Properties[p.Name]
		if kind := fitting(p.Type, value); kind != p.Type {
			return &Misfit{Property: p.Name, Type: kind}
		}
		values = append(values, columnValue(p.Type, value))
	}
	if g.key >= 0 {
		key := g.layer.Properties[g.key].Name
		if _, whole := values[g.key+1].(int64); !whole { // SQLite would invent a number
			return &Misfit{Property: key}
		}
		if _, err = g.insert.ExecContext(ctx, values...); hasCode(err, sqlite3.SQLITE_CONSTRAINT) {
			return &Misfit{Property: key} // two features have the same one
		}
		return g.failed(err)
	}
	if number, notWhole := strconv.ParseInt(string(f.ID), 10, 64); notWhole == nil {
		err := g.addRow(ctx, values, number, nil)
		if !hasCode(err, sqlite3.SQLITE_CONSTRAINT) {
			return g.failed(err)
		} // another feature has this id, or another row got this number as its key
	}
	var own any
	if !isNull(f.ID) {
		own = textOf(f.ID)
	}
	return g.failed(g.addRow(ctx, values, nil, own))
}

// addRow writes a row. Its key is the feature's id, or any number if key is nil. An id that cannot be the key is written
// to a separate column, which is added with the first such feature.
func (g *GeoPackage) addRow(ctx context.Context, values []any, key, id any) error {
	if id != nil && g.ids == "" {
		g.ids = g.free("id")
		if err := g.run(ctx, "ALTER TABLE "+stored.Quote(g.table)+" ADD COLUMN "+stored.Quote(g.ids)+" TEXT"); err != nil {
			return err
		}
		if err := g.prepare(ctx); err != nil {
			return err
		}
	}
	values = append(values[:len(values):len(values)], key)
	if g.ids != "" {
		values = append(values, id)
	}
	_, err := g.insert.ExecContext(ctx, values...)
	return err
}

// fitting returns the type that a column needs for a value. This is the type of the property, unless it is a number that
// the column could not hold exactly.
func fitting(propertyType string, value json.RawMessage) string {
	numericType := propertyType == "integer" || propertyType == "number"
	if !numericType || !rawjson.IsNumber(value) {
		return propertyType
	}
	if _, err := strconv.ParseInt(string(value), 10, 64); err == nil && propertyType == "integer" {
		return propertyType
	}
	number, err := strconv.ParseFloat(string(value), 64)
	whole := number == math.Trunc(number)
	switch {
	case err != nil:
		return "string"
	case whole && math.Abs(number) < 1<<53 && len(value) <= 18:
		return propertyType // also 5.0
	case math.Abs(number) > 1 && len(value) > 15: // the others have no digits to lose
		if exact, ok := new(big.Rat).SetString(string(value)); !ok || losesDigits(exact, number) {
			return "string"
		}
	}
	return "number"
}

// losesDigits reports whether a floating-point number differs from the exact one by more than a millionth. Smaller
// differences are those of numbers that were measured or computed, which some programs write with more digits than they have.
func losesDigits(exact *big.Rat, number float64) bool {
	stored := new(big.Rat)
	if stored.SetFloat64(number) == nil {
		return true
	}
	if shortest, ok := new(big.Rat).SetString(strconv.FormatFloat(number, 'g', -1, 64)); ok && shortest.Cmp(exact) == 0 {
		return false
	}
	off := stored.Sub(stored, exact)
	return off.Abs(off).Cmp(big.NewRat(1, 1_000_000)) > 0
}

func columnValue(propertyType string, value json.RawMessage) any {
	switch {
	case isNull(value):
		return nil
	case value[0] == 't', value[0] == 'f':
		return value[0] == 't'
	case value[0] == '"' && propertyType == "datetime":
		at, _, ok := instant.Parse(textOf(value))
		if !ok {
			return textOf(value)
		}
		return at.UTC().Format("2006-01-02T15:04:05.000Z") // the standard allows only this form
	case value[0] == '"', value[0] == '{', value[0] == '[', columnType(propertyType) == "TEXT":
		return textOf(value)
	}
	if whole, err := strconv.ParseInt(string(value), 10, 64); err == nil {
		return whole
	}
	number, err := strconv.ParseFloat(string(value), 64)
	if err != nil {
		return string(value) // too large for a number; as text it keeps all digits
	}
	return number
}

// shape returns a geometry in GeoPackage's format (clause 2.1.3). All geometries except points have an envelope.
func (g *GeoPackage) shape(value json.RawMessage) (any, error) {
	if isNull(value) {
		return nil, nil
	}
	encoded, err := wkb.FromGeoJSON(value)
	if err != nil {
		return nil, err
	}
	decoded, err := wkb.Decode(encoded)
	if err != nil {
		return nil, err
	}
	const littleEndian, empty, withEnvelope = 1, 0x10, 2
	flags, bound := byte(littleEndian), orb.Bound{}
	if decoded != nil {
		bound = decoded.Bound()
	}
	_, isPoint := decoded.(orb.Point)
	switch {
	case decoded == nil || bound.IsEmpty():
		flags |= empty
	case !isPoint:
		flags |= withEnvelope
	}
	out := binary.LittleEndian.AppendUint32([]byte{'G', 'P', 0, flags}, uint32(int32(g.srid)))
	if flags&withEnvelope != 0 {
		for _, v := range []float64{bound.Min[0], bound.Max[0], bound.Min[1], bound.Max[1]} {
			out = binary.LittleEndian.AppendUint64(out, math.Float64bits(v))
		}
	}
	if flags&empty == 0 {
		g.bound = g.bound.Union(bound)
	}
	if isHigh := binary.LittleEndian.Uint32(encoded[1:]) >= 1000; isHigh {
		g.high = true
	} else {
		g.flat = true
	}
	if single := binary.LittleEndian.Uint32(encoded[1:]); g.multi && single%1000 <= 3 { // GeoJSON files mix single and multiple types
		out = binary.LittleEndian.AppendUint32(append(out, 1), single+3)
		out = binary.LittleEndian.AppendUint32(out, 1)
	}
	return append(out, encoded...), nil
}

// Close writes the extent of the features and completes the file.
func (g *GeoPackage) Close(ctx context.Context) error {
	err := g.complete(ctx)
	return errors.Join(g.failed(err), g.db.Close())
}

func (g *GeoPackage) complete(ctx context.Context) error {
	if g.high {
		heights := 1 // all geometries have them
		if g.flat {
			heights = 2
		}
		if err := g.run(ctx, "UPDATE gpkg_geometry_columns SET z = ?", heights); err != nil {
			return errors.Join(err, g.tx.Rollback())
		}
	}
	if g.bound.Min[0] <= g.bound.Max[0] {
		err := g.run(ctx, "UPDATE gpkg_contents SET min_x = ?, min_y = ?, max_x = ?, max_y = ?", g.bound.Min[0], g.bound.Min[1], g.bound.Max[0], g.bound.Max[1])
		if err != nil {
			return errors.Join(err, g.tx.Rollback())
		}
	}
	return g.tx.Commit()
}

// failed adds ErrTooLarge to the error of a full database.
func (g *GeoPackage) failed(err error) error {
	if hasCode(err, sqlite3.SQLITE_FULL) {
		return fmt.Errorf("%w: %w", ErrTooLarge, err)
	}
	return err
}

func hasCode(err error, code int) bool {
	var refusal *sqlite.Error
	return errors.As(err, &refusal) && refusal.Code()&0xff == code
}
