package sqlite

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/datadir"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// errConfig says that a Config cannot be used.
var errConfig = errors.New("invalid GeoPackage configuration")

// Config holds the settings of the driver.
type Config struct {
	// DataDirectory holds the files. Nothing outside it is ever read, not even through links. Required; it need not exist
	// before the first source is opened.
	DataDirectory string
	// Logger logs when a replaced file is opened, or cannot be opened. Required.
	Logger *slog.Logger
	// RefreshInterval is the shortest time between two checks whether a file has been replaced. Default 2 s.
	RefreshInterval time.Duration
	// Connections is the number of requests that can read one file at the same time. Default 8.
	Connections int

	plain bool // any SQLite database, not a GeoPackage
}

// Validate checks the configuration and returns an error that wraps errConfig.
func (c Config) Validate() error {
	switch {
	case c.DataDirectory == "":
		return fmt.Errorf("%w: DataDirectory is required", errConfig)
	case c.Logger == nil:
		return fmt.Errorf("%w: Logger is required", errConfig)
	case c.RefreshInterval < 0, c.Connections < 0:
		return fmt.Errorf("%w: negative value", errConfig)
	}
	return nil
}

// The registry finds these optional interfaces by type assertion.
var (
	_ registry.Warmer    = (*Driver)(nil)
	_ registry.Bounded   = (*source)(nil)
	_ registry.Describer = (*source)(nil)
	_ registry.Profiler  = (*source)(nil)
	_ registry.Selector  = (*source)(nil)
	_ registry.Tiler     = (*source)(nil)
)

// Driver opens GeoPackage files, or other SQLite databases, as data sources.
type Driver struct{ config Config }

// New returns a driver, or an error that wraps errConfig.
func New(config Config) (*Driver, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	if config.RefreshInterval == 0 {
		config.RefreshInterval = 2 * time.Second
	}
	if config.Connections == 0 {
		config.Connections = 8
	}
	return &Driver{config: config}, nil
}

// NewSQLite returns a driver for SQLite databases that are not GeoPackages. The layer names the column of geometries,
// which can be GeoJSON, WKT, WKB or SpatiaLite's format. The error wraps errConfig.
func NewSQLite(config Config) (*Driver, error) {
	d, err := New(config)
	if err != nil {
		return nil, err
	}
	d.config.plain = true
	return d, nil
}

// Open opens the file that the connection string names: a path relative to the data directory, alone or as `File=path` or
// `Data Source=path`. For other SQLite databases the path may be absolute; see inDirectory.
func (d *Driver) Open(ctx context.Context, spec registry.Spec) (registry.Source, error) {
	path := model.FilePath(spec.ConnectionString)
	absolute := d.config.plain && parser.IsAbsolute(path)
	if absolute {
		path = inDirectory(d.config.DataDirectory, path)
	}
	if err := datadir.CheckPath(path); err != nil {
		return nil, fmt.Errorf("%w: %w", registry.ErrConnectionString, err)
	}
	s := &source{config: d.config, path: path}
	if err := s.refresh(ctx); err != nil {
		if absolute {
			err = fmt.Errorf("%w; databases are read from the data directory %s: copy it there, or name its folder in Registry.DataDirectory",
				err, d.config.DataDirectory)
		}
		return nil, err
	}
	return s, nil
}

// inDirectory converts an absolute path to one relative to the data directory. If the path is in the data directory, it
// means that file. Otherwise it comes from a machine with another folder for data, as in configurations of Honua.Server,
// and only the file's name is used.
func inDirectory(directory, path string) string {
	if whole, err := filepath.Abs(directory); err == nil {
		if inside, err := filepath.Rel(whole, path); err == nil && filepath.IsLocal(inside) {
			return inside
		}
	}
	return path[strings.LastIndexAny(path, `/\`)+1:]
}
