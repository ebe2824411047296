package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	_ "modernc.org/sqlite" // the driver "sqlite"

	"github.com/honua-io/honua-gitops/internal/dataset/datadir"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/syntax/fileuri"
)

// file is an open GeoPackage, with the descriptions of its tables and the number of its users.
type file struct {
	db    *sql.DB
	real  string // its path, links resolved
	stamp datadir.Stamp
	// version keys cached tiles and ETags.
	version string
	plain   bool // any SQLite database, not a GeoPackage

	mu     sync.Mutex
	tables map[tableKey]*table
	counts map[string]counted // by table
	bounds map[*table]bounded

	users atomic.Int64 // the source itself counts as one while the file is current
}

// locate returns the path of the file without links, and its stamp.
// SQLite opens files by name, so it gets a name that contains no links.
func locate(directory, path string) (string, datadir.Stamp, error) {
	stamp, err := datadir.Stat(directory, path)
	if err != nil {
		return "", datadir.Stamp{}, err
	}
	base, baseErr := filepath.EvalSymlinks(directory)
	real, realErr := filepath.EvalSymlinks(filepath.Join(directory, path))
	inside, relErr := filepath.Rel(base, real)
	if err := errors.Join(baseErr, realErr, relErr); err != nil || !filepath.IsLocal(inside) {
		return "", datadir.Stamp{}, fmt.Errorf("%w: %q leaves the data directory", geo.ErrUnavailable, path)
	}
	real, err = filepath.Abs(real)
	if err != nil {
		return "", datadir.Stamp{}, datadir.FileError(path, err)
	}
	return real, stamp, nil
}

// openFile opens the database read-only. The file may come from anywhere, so its views and triggers must not call
// functions with side effects.
func openFile(ctx context.Context, path, real string, found datadir.Stamp, config Config) (*file, error) {
	db, err := connect(ctx, real, false, config)
	if err != nil && isLogged(real) {
		// SQLite needs other files beside one in WAL mode, as QGIS leaves it, and cannot create them in a read-only
		// folder. If the log has no changes, the file is complete without it.
		if info, logErr := os.Stat(real + logSuffix); logErr == nil && info.Size() > 0 {
			err = fmt.Errorf("it has changes in %s%s that cannot be read in a folder that cannot be written: close the program that edits it, or run "+
				"sqlite3 %s 'PRAGMA journal_mode = DELETE' where it can be written", filepath.Base(real), logSuffix, filepath.Base(real))
		} else {
			db, err = connect(ctx, real, true, config)
		}
	}
	if err != nil {
		return nil, datadir.FileError(path, err)
	}
	f := &file{
		db: db, real: real, stamp: found, version: found.Version(), plain: config.plain,
		tables: make(map[tableKey]*table), counts: make(map[string]counted), bounds: make(map[*table]bounded),
	}
	f.users.Store(1)
	return f, nil
}

// logSuffix is the end of the name of the write-ahead log beside a file.
const logSuffix = "-wal"

// connect opens a database and reads from it. If immutable is set, SQLite needs no files beside it and locks nothing. If
// the file changes anyway, it is opened again within the refresh interval.
func connect(ctx context.Context, real string, immutable bool, config Config) (*sql.DB, error) {
	options := url.Values{
		"mode":    {"ro"},
		"_pragma": {"query_only(1)", "trusted_schema(0)", "busy_timeout(2000)", "cell_size_check(1)"},
	}
	if immutable {
		options.Set("immutable", "1")
	}
	db, err := sql.Open("sqlite", fileuri.Format(real, options))
	if err != nil {
		return nil, err
	}
	db.SetMaxOpenConns(config.Connections)
	db.SetMaxIdleConns(config.Connections)
	var count int
	const required = `SELECT count(*) FROM sqlite_master WHERE name IN ('gpkg_contents', 'gpkg_geometry_columns', 'gpkg_spatial_ref_sys')`
	if err = db.QueryRowContext(ctx, required).Scan(&count); err == nil && count != 3 && !config.plain {
		err = errors.New("it is not a GeoPackage with features: gpkg_contents, gpkg_geometry_columns or gpkg_spatial_ref_sys is missing")
	}
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return db, nil
}

// isLogged reports whether a database is in WAL mode. Bytes 18 and 19 of the file contain that
// (https://sqlite.org/fileformat2.html#file_format_version_numbers).
func isLogged(real string) bool {
	f, err := os.Open(real)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // only read from
	var header [20]byte
	_, _ = io.ReadFull(f, header[:]) // what is missing stays 0
	return header[18] == 2
}

// counted is the number of rows that a table had in one state of the file.
type counted struct {
	rows  int
	state string
}

// count returns how many rows of a table meet the conditions. Without conditions the number is kept until the file or its
// log changes, because programs can add features while the file is served.
func (f *file) count(ctx context.Context, t *table, c *conditions) (int, error) {
	state := ""
	if len(c.sql) == 0 {
		state = f.state()
		f.mu.Lock()
		known := f.counts[t.name]
		f.mu.Unlock()
		if state != "" && known.state == state {
			return known.rows, nil
		}
	}
	var rows int
	err := f.db.QueryRowContext(ctx, "SELECT count(*) FROM "+stored.Quote(t.name)+c.where(), c.args...).Scan(&rows)
	if err == nil && state != "" {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.counts[t.name] = counted{rows, state}
	}
	return rows, err
}

// state identifies the present state of the file and its log. It is empty if the file cannot be found.
func (f *file) state() string {
	main, err := os.Stat(f.real)
	if err != nil {
		return ""
	}
	state := datadir.StampOf(main).Version()
	if log, err := os.Stat(f.real + logSuffix); err == nil {
		state += "-" + datadir.StampOf(log).Version()
	}
	return state
}

// release removes a user. The last one closes the database.
func (f *file) release() error {
	if f.users.Add(-1) > 0 {
		return nil
	}
	return f.db.Close()
}

// acquire adds a user. It returns false if the file is closed already.
func (f *file) acquire() bool {
	for {
		users := f.users.Load()
		if users == 0 {
			return false
		}
		if f.users.CompareAndSwap(users, users+1) {
			return true
		}
	}
}
