package sqlite

import (
	"context"
	"database/sql"
	"errors"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Statements for databases that are not GeoPackages. SpatiaLite and GDAL store the reference systems of geometry
// columns in geometry_columns and spatial_ref_sys. For databases without these tables, the layer has to say everything.
const (
	selectPlain        = `SELECT name FROM sqlite_master WHERE type IN ('table', 'view') AND lower(name) = lower(?)`
	selectPlainTables  = `SELECT name FROM sqlite_master WHERE type IN ('table', 'view') AND name NOT LIKE 'sqlite_%' ORDER BY name LIMIT 200`
	selectPlainSystem  = `SELECT srid FROM geometry_columns WHERE lower(f_table_name) = lower(?) AND lower(f_geometry_column) = lower(?)`
	selectPlainMeaning = `SELECT srtext FROM spatial_ref_sys WHERE srid = ?`
)

// describePlain describes a table, and takes from the layer what the database does not say.
func describePlain(ctx context.Context, db *sql.DB, layer *model.Layer) (*table, error) {
	t := &table{}
	err := db.QueryRowContext(ctx, selectPlain, layer.Table).Scan(&t.name)
	if errors.Is(err, sql.ErrNoRows) {
		t.others, err = texts(ctx, db, selectPlainTables)
		return t, err
	}
	if err != nil {
		return nil, err
	}
	if err := t.readDeclared(ctx, db); err != nil {
		return nil, err
	}
	if c := t.column(layer.GeometryColumn); c != nil {
		t.geometry = c.name
	}
	if err := t.readTypes(ctx, db); err != nil {
		return nil, err
	}
	srid := 0
	definition := ""
	if hasTable(ctx, db, "geometry_columns") {
		// A table that is not listed there has no reference system.
		if err := db.QueryRowContext(ctx, selectPlainSystem, t.name, t.geometry).Scan(&srid); err != nil && !errors.Is(err, sql.ErrNoRows) {
			return nil, err
		}
		if srid > 0 && hasTable(ctx, db, "spatial_ref_sys") {
			// Some versions have no column srtext. Then only the code is known.
			_ = db.QueryRowContext(ctx, selectPlainMeaning, srid).Scan(&definition)
		}
	}
	t.setSystem(srid, definition, layer)
	return t, t.findTree(ctx, db, tree{"idx_" + t.name + "_" + t.geometry, "pkid", "xmin", "xmax", "ymin", "ymax"})
}

func hasTable(ctx context.Context, db *sql.DB, name string) bool {
	found, _ := texts(ctx, db, selectPlain, name) // a table that cannot be found is not used
	return len(found) == 1
}
