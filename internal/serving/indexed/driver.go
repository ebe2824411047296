package indexed

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/model"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/datadir"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// errConfig says that a Config cannot be used.
var errConfig = errors.New("invalid GeoJSON configuration")

// Config holds the settings of the driver.
type Config struct {
	// DataDirectory holds the files. Nothing outside it is ever read, not even through links. Required; it need
	// not exist before the first source is opened.
	DataDirectory string
	// RepositoryDirectory holds the data files that came with a commit, named by their SHA-256. It is empty where there are
	// none.
	RepositoryDirectory string
	// Indexes keeps the indexes, and finds the files of the repository instead of RepositoryDirectory. If it is nil, each
	// source has its index in memory.
	Indexes *dataset.Cache
	// Logger logs when a changed file is read, or cannot be read. Required.
	Logger *slog.Logger
	// MaxFileBytes limits the size of one file in the data directory. Default 1 GiB, at most 4 GiB - 1.
	MaxFileBytes int64
	// RefreshInterval is the shortest time between two checks whether a file has changed. Default 2 s.
	RefreshInterval time.Duration
}

// Validate checks the configuration and returns an error that wraps errConfig.
func (c Config) Validate() error {
	switch {
	case c.DataDirectory == "":
		return fmt.Errorf("%w: DataDirectory is required", errConfig)
	case c.Logger == nil:
		return fmt.Errorf("%w: Logger is required", errConfig)
	case c.MaxFileBytes < 0 || c.MaxFileBytes > maxFileBytes:
		return fmt.Errorf("%w: MaxFileBytes is not in 0 to %d", errConfig, int64(maxFileBytes))
	case c.RefreshInterval < 0:
		return fmt.Errorf("%w: RefreshInterval is negative", errConfig)
	}
	return nil
}

// The registry finds these optional interfaces by type assertion.
var (
	_ registry.Warmer         = (*Driver)(nil)
	_ registry.CaptureEvictor = (*Driver)(nil)
	_ registry.Bounded        = (*source)(nil)
	_ registry.Describer      = (*source)(nil)
	_ registry.Inspector      = (*source)(nil)
	_ registry.Selector       = (*source)(nil)
	_ registry.Tiler          = (*source)(nil)
	_ registry.CRSChecker     = (*source)(nil)
	_ registry.GeometryTyper  = (*source)(nil)
)

// Driver opens files as data sources.
type Driver struct {
	config     Config
	geometries *index.GeometryCache
}

// New returns a driver, or an error that wraps errConfig.
func New(config Config) (*Driver, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	if config.MaxFileBytes == 0 {
		config.MaxFileBytes = 1 << 30
	}
	if config.RefreshInterval == 0 {
		config.RefreshInterval = 2 * time.Second
	}
	return &Driver{config: config, geometries: index.NewGeometryCache()}, nil
}

// Open opens a data source whose files are in the Git repository. For any other data source, it opens the file that the
// connection string names; see model.FilePath.
func (d *Driver) Open(ctx context.Context, spec registry.Spec) (registry.Source, error) {
	s := &source{config: d.config, geometries: d.geometries}
	s.config.Indexes = d.indexes()
	switch {
	case spec.Dataset.Source != nil:
		s.spec = specOf(spec.Dataset)
	case spec.Data.SHA256 != "":
		s.spec = dataset.SpecOf(model.DataSource{Type: model.TypeGeoJSON, Data: spec.Data}, &model.Layer{})
	default:
		s.path = filePath(d.config.DataDirectory, spec.ConnectionString)
		if err := datadir.CheckPath(s.path); err != nil {
			return nil, fmt.Errorf("%w: %w", registry.ErrConnectionString, err)
		}
	}
	if err := s.refresh(ctx); err != nil {
		return nil, err
	}
	return s, nil
}
