package postgis

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// errConfig says that a Config cannot be used.
var errConfig = errors.New("invalid PostGIS configuration")

// Config holds the settings of the driver.
type Config struct {
	// Logger logs when a database is lost and when it answers again. Required.
	Logger *slog.Logger
	// AcquireTimeout limits how long a request waits for a connection of the pool. Default 5 s.
	AcquireTimeout time.Duration
	// RefreshInterval is how long the known properties of a table are used before they are read again.
	// Default 30 s.
	RefreshInterval time.Duration
}

// Validate checks the configuration and returns an error that wraps errConfig.
func (c Config) Validate() error {
	switch {
	case c.Logger == nil:
		return fmt.Errorf("%w: Logger is required", errConfig)
	case c.AcquireTimeout < 0, c.RefreshInterval < 0:
		return fmt.Errorf("%w: negative value", errConfig)
	}
	return nil
}

// The registry finds these optional interfaces by type assertion.
var (
	_ registry.FailoverDriver  = (*Driver)(nil)
	_ registry.Locator         = (*Driver)(nil)
	_ registry.Warmer          = (*Driver)(nil)
	_ registry.Bounded         = (*source)(nil)
	_ registry.Dated           = (*source)(nil)
	_ registry.Describer       = (*source)(nil)
	_ registry.Discoverer      = (*source)(nil)
	_ registry.Loader          = (*source)(nil)
	_ registry.Prober          = (*source)(nil)
	_ registry.Profiler        = (*source)(nil)
	_ registry.Selector        = (*source)(nil)
	_ registry.TableLister     = (*source)(nil)
	_ registry.Tiler           = (*source)(nil)
	_ registry.Capturer        = (*source)(nil)
	_ registry.CaptureSurveyor = (*source)(nil)
	_ registry.SnapshotReader  = (*source)(nil)
	_ registry.Surveyor        = (*source)(nil)
	_ registry.TextScanner     = (*source)(nil)
)

// Driver opens PostgreSQL databases as data sources.
type Driver struct {
	config Config
	pools  *openPools
}

// New returns a driver, or an error that wraps errConfig.
func New(config Config) (*Driver, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	if config.AcquireTimeout == 0 {
		config.AcquireTimeout = 5 * time.Second
	}
	if config.RefreshInterval == 0 {
		config.RefreshInterval = 30 * time.Second
	}
	return &Driver{config: config, pools: new(openPools)}, nil
}

// Open connects to the database that a connection string names.
func (d *Driver) Open(ctx context.Context, spec registry.Spec) (registry.Source, error) {
	parsed, err := parseConnection(spec.ConnectionString)
	if err != nil {
		return nil, err
	}
	config := parsed.Config
	where := serverAddress(config, spec.Template)
	login := newLogin(spec, d.config.Logger, where)
	var hosts hostOrder
	config.BeforeConnect = func(_ context.Context, c *pgx.ConnConfig) error {
		login.apply(c)
		hosts.apply(&c.Config)
		addPacing(&c.Config)
		return nil
	}
	schemas := searchPath(config)
	params := config.ConnConfig.RuntimeParams
	limits := timeouts{statement: params["statement_timeout"], lock: params["lock_timeout"]}
	settings := userSettings(config)
	pool, shared, err := d.pools.open(ctx, config)
	if err != nil {
		return nil, unreachable(ctx, where, err)
	}
	s := newSource(d.config, pool, where)
	s.pools = d.pools
	s.config.AcquireTimeout += failoverTimeout(ctx, &config.ConnConfig.Config)
	s.tables.schemas = schemas
	s.timeouts = limits
	s.stopFollowing = login.follow(ctx, pool)
	if shared {
		s.share(ctx)
	}
	for _, keyword := range parsed.ignored {
		s.warn(ctx, keyword+" in the connection string is not supported, and has no effect")
	}
	if shared && len(settings) > 0 {
		s.warn(ctx, "the connection pooler may drop the session settings of the connection string; set them with ALTER ROLE instead")
	}
	return s, nil
}

// warn logs a warning about the connection string, which checks of layers report too.
func (s *source) warn(ctx context.Context, message string) {
	s.config.Logger.WarnContext(ctx, "a setting of a data source is ignored", "place", s.where, "problem", message)
	s.warnings = append(s.warnings, geo.Finding{Field: "datasource", Code: geo.CodeConnectionString, Warning: true, Message: message})
}
