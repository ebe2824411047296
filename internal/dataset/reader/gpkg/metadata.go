package gpkg

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
)

// derivedTables are the metadata tables that AddMetadata ignores, because they only summarise the features or
// describe their indexes.
var derivedTables = []string{"gpkg_geometry_columns", "gpkg_ogr_contents", "gpkg_extensions"}

// derivedColumns are the columns that AddMetadata ignores in all other tables. They hold the time of the export, or the
// extent of the features.
var derivedColumns = []string{"last_change", "timestamp", "min_x", "min_y", "max_x", "max_y"}

// AddMetadata adds the rows of the GeoPackage's metadata tables to the set `to`, so that a review can compare them. These
// rows hold titles, descriptions and CRSs, for example. A row that describes a particular table is added only if `tables`
// contains that table's name.
func (f *Files) AddMetadata(ctx context.Context, file reader.File, tables map[string]bool, to *remainder.Set) error {
	opened, err := f.open(file)
	if err != nil {
		return err
	}
	db := opened.DB
	names, err := query(ctx, db, func(name *string) []any { return []any{name} },
		`SELECT name FROM sqlite_schema WHERE type = 'table' AND name LIKE 'gpkg%' ORDER BY name`)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !isInternal(name) || slices.Contains(derivedTables, strings.ToLower(name)) {
			continue
		}
		columns, rows, err := readMetadata(ctx, db, name, file.Size)
		if err != nil {
			return err
		}
		subject := slices.IndexFunc(columns, func(c column) bool { return c.written == "table_name" })
		for _, row := range rows {
			if subject < 0 || row[subject] == nil || tables[fmt.Sprint(row[subject])] {
				to.AddToFile(name, rowValue(columns, row))
			}
		}
	}
	return nil
}

func readMetadata(ctx context.Context, db *sql.DB, table string, fileSize int64) ([]column, [][]any, error) {
	columns, err := storedColumns(ctx, db, table)
	columns = slices.DeleteFunc(columns, func(c column) bool {
		return c.computed || slices.Contains(derivedColumns, strings.ToLower(c.written))
	})
	if err != nil || len(columns) == 0 {
		return nil, nil, err
	}
	var selected []string
	for _, c := range columns {
		selected = append(selected, "+"+stored.Quote(c.written))
	}
	fields := func(row *[]any) (targets []any) {
		*row = make([]any, len(columns))
		for i := range *row {
			targets = append(targets, &(*row)[i])
		}
		return targets
	}
	// Limit the number of rows by the size of the file. In a corrupt file, a B-tree can refer to the same page many
	// times, so a small file could otherwise yield a huge number of rows.
	statement := "SELECT " + strings.Join(selected, ", ") + " FROM " + stored.Quote(table) + " NOT INDEXED LIMIT ?"
	rows, err := query(ctx, db, fields, statement, fileSize/4)
	return columns, rows, err
}

// rowValue encodes `row` as a JSON object inside an array. Without the array, remainder.Set.AddToFile would store each
// column of the row as a separate value.
func rowValue(columns []column, row []any) []byte {
	out := []byte("[{")
	for i, c := range columns {
		out = append(append(out, cell.Key(i, c.written)...), rawValue(row[i])...)
	}
	return append(out, "}]"...)
}

// rawValue encodes a SQLite value of any type as JSON.
func rawValue(value any) []byte {
	switch v := value.(type) {
	case nil:
		return []byte("null")
	case []byte:
		return reader.BinaryValue(v)
	case int64:
		return fmt.Append(nil, v)
	}
	return reader.TextValue(fmt.Append(nil, value))
}
