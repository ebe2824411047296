// Package gpkg reads a feature table from an untrusted GeoPackage. It reads only what is stored: views, virtual tables
// and computed columns would run the file's own SQL.
package gpkg

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"unicode/utf8"

	_ "modernc.org/sqlite" // the driver "sqlite"
	"modernc.org/sqlite/vfs"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/fileuri"
)

// Read is the reader.Func for GeoPackages. The primary key is the id of each feature, and a property too, as it is for a
// GeoPackage on the nodes.
func Read(ctx context.Context, in reader.Input, out reader.Sink) error {
	var files Files
	defer files.Close()
	return files.Read(ctx, in, out)
}

// Files keeps GeoPackages open between their tables, because SQLite parses the whole schema each time that it opens one.
// The zero value is ready for use by one goroutine at a time.
type Files struct {
	byPath map[string]*database
}

// database is an open GeoPackage.
type database struct {
	*sql.DB

	size int64
	// memory serves the content of an archive to SQLite. It is nil for a plain file.
	memory *vfs.FS
}

// Close closes all files.
func (f *Files) Close() {
	for _, db := range f.byPath {
		db.close()
	}
}

func (d *database) close() {
	if d.DB != nil {
		_ = d.Close() // only read from
	}
	if d.memory != nil {
		_ = d.memory.Close() // it fails only if it is closed already
	}
}

func (f *Files) open(file reader.File) (*database, error) {
	if db := f.byPath[file.DiskPath]; db != nil {
		return db, nil
	}
	db := &database{size: file.Size}
	if err := db.connect(file); err != nil {
		db.close()
		return nil, err
	}
	if f.byPath == nil {
		f.byPath = map[string]*database{}
	}
	f.byPath[file.DiskPath] = db
	return db, nil
}

func (d *database) connect(file reader.File) error {
	// With immutable, SQLite makes no files beside this one, even if QGIS left it in WAL mode.
	options := url.Values{"mode": {"ro"}, "immutable": {"1"}, "_pragma": {"query_only(1)", "trusted_schema(0)", "cell_size_check(1)"}}
	if !isArchive(file) {
		path, err := filepath.Abs(file.DiskPath)
		if err == nil {
			d.DB, err = sql.Open("sqlite", fileuri.Format(path, options))
		}
		return err
	}
	content, err := unpack(file)
	if err != nil {
		return err
	}
	d.size = content.info.Size()
	var name string
	name, d.memory, err = vfs.New(content)
	if err != nil {
		return err
	}
	options.Set("vfs", name)
	d.DB, err = sql.Open("sqlite", "file:"+unpackedName+"?"+options.Encode())
	return err
}

// Read is the function Read for a file that stays open.
func (f *Files) Read(ctx context.Context, in reader.Input, out reader.Sink) error {
	if in.Sidecars[".gpkg-wal"].Size > 0 {
		return fmt.Errorf("its last edits may still be in %s-wal; close the program that edits it, or run `sqlite3 %s 'PRAGMA wal_checkpoint(TRUNCATE)'`, and commit it again",
			in.Path, reader.ShellPath(in.Path))
	}
	if in.Dialect < dialects.ZippedPackages && isArchive(in.File) {
		return errors.New("it is a ZIP archive, from which a GeoPackage is read only once the upgrade to 0.14 is finished")
	}
	db, err := f.open(in.File)
	if err != nil {
		return err
	}
	t, err := describe(ctx, db.DB, in, out.Warn)
	if err != nil {
		return err
	}
	schema := reader.Schema{System: t.system, GDALArguments: t.source.Arguments}
	if in.Table == "" {
		schema.Detected = map[string]string{"table": t.name}
	}
	for _, c := range t.columns {
		schema.Columns = append(schema.Columns, model.Property{Name: c.name, Type: c.kind})
	}
	if err := out.Begin(schema); err != nil {
		return err
	}
	return t.emit(ctx, db.DB, db.size, out)
}

func (t *table) emit(ctx context.Context, db *sql.DB, size int64, out reader.Sink) error {
	values := make([]value, len(t.columns)+1)
	// The plus hides the declared type from the driver, which would otherwise parse dates.
	selected := []string{"+" + stored.Quote(t.geometry)}
	targets := []any{&values[0]}
	if t.geometry == "" {
		selected[0] = "NULL"
	}
	for i, c := range t.columns {
		selected = append(selected, "+"+stored.Quote(c.written))
		targets = append(targets, &values[i+1])
	}
	rows, err := db.QueryContext(ctx, "SELECT "+strings.Join(selected, ", ")+" FROM "+stored.Quote(t.name)+" NOT INDEXED") //nolint:gosec // the names are quoted
	if err != nil {
		return corruptDatabaseError(err)
	}
	defer func() { _ = rows.Close() }() // rows.Err returns the error
	var f reader.Feature
	for number := int64(1); rows.Next(); number++ {
		if number > size/4 { // pages that refer to one page many times
			return corruptDatabaseError(errors.New("it has more rows than fit into it"))
		}
		if err := rows.Scan(targets...); err != nil {
			return corruptDatabaseError(err)
		}
		if err := t.fill(&f, values, number); err != nil {
			return err
		}
		if err := out.Add(&f); err != nil {
			return err
		}
	}
	return corruptDatabaseError(rows.Err())
}

// value takes a value from the driver without a copy. It is valid until the next row.
type value struct{ any }

// Scan implements sql.Scanner.
func (v *value) Scan(from any) error {
	v.any = from
	return nil
}

// fill makes a feature of a row: its geometry, and then its columns.
func (t *table) fill(f *reader.Feature, row []value, number int64) error {
	out := append(f.Properties[:0], '{')
	*f = reader.Feature{ID: f.ID[:0]}
	if row[0].any != nil {
		if geometry, err := stored.ParseGeometry(row[0].any); err != nil {
			f.Flaws = append(f.Flaws, "its geometry is damaged")
			f.Defects = reader.UnreadablePosition
			f.LeaveOutGeometry(t.geometry, rawValue(row[0].any))
		} else if !geometry.Empty {
			f.WKB = geometry.WKB
		}
	}
	for i := range t.columns {
		c := &t.columns[i]
		v := row[i+1].any
		if id, whole := v.(int64); whole && c.isKey {
			f.ID = strconv.AppendInt(f.ID, id, 10)
		}
		out = append(out, c.key...)
		text, isText := v.(string)
		if isText && c.kind == "string" && utf8.ValidString(text) {
			out = cell.AppendString(out, text)
			continue
		}
		begin := len(out)
		kind := c.stored
		if !isText && strings.HasPrefix(c.kind, "date") { // SQLite also stores times as numbers
			kind = c.kind
		}
		var err error
		out, err = stored.AppendJSON(out, kind, v)
		if err != nil {
			f.Flaws = append(f.Flaws, fmt.Sprintf("its value of %q: %v", c.name, err))
		}
		if _, isBinary := v.([]byte); err != nil || isBinary || (isText && !utf8.ValidString(text)) {
			f.LeaveOut(c.name, rawValue(v))
		}
		if isText && kind == "datetime" {
			out = t.options.DropAssumedZone(out, kind, []byte(text))
		}
		if (c.kind == kind && kind != "json") || v == nil {
			continue
		}
		if !isText {
			text = string(bytes.Trim(out[begin:], `"`))
		}
		var fits bool
		out, fits = cell.Convert(out[:begin], c.kind, []byte(strings.ToValidUTF8(text, "\ufffd")), t.options.StrictImport() && isText)
		if !fits {
			return cell.Misfit("row "+strconv.FormatInt(number, 10), c.name, c.kind)
		}
		out = t.options.DropAssumedZone(out, c.kind, []byte(text))
	}
	f.Properties = append(out, '}')
	return nil
}

// corruptDatabaseError wraps an error of SQLite, or returns nil.
func corruptDatabaseError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("it cannot be read as a GeoPackage; close the program that edits it, and commit it again: %w", err)
}
