package registry

import (
	"fmt"
	"log/slog"
	"time"
)

// Config holds the settings of a Registry.
type Config struct {
	// Drivers are the drivers by the type of data source in datasources.json. Required.
	Drivers map[string]Driver
	// Importer opens the data sources of every type whose files are in the repository. If it is nil, Drivers do.
	Importer Importer
	// LookupEnv returns the value of ${NAME} in a connection string. Required; os.LookupEnv outside tests.
	LookupEnv func(name string) (string, bool)
	// ReadFile returns the content of the file of ${file:PATH}, which may have at most 64 KiB. Required; os.ReadFile
	// outside tests.
	ReadFile func(path string) ([]byte, error)
	// Private reports whether a placeholder, NAME or file:PATH, names a secret of the node itself, such as its keys.
	// Connection strings must not use those. Nil means that nothing is private.
	Private func(reference string) bool
	// MayRead reports whether a new connection string may reference a file. Nil means that it may reference any.
	MayRead func(path string) bool
	// Stored reports whether the folder in which drivers look for files has a file of the repository under this hash.
	// Connection strings must not name it, because it may be private or belong to another environment. It may be nil.
	Stored func(sha256 string) bool
	// QuoteFeatures lets findings quote the values, ids and positions of features. It is for local commands only.
	QuoteFeatures bool
	// ClusterTime is the cluster clock, by which rows are fresh or stale. Default time.Now.
	ClusterTime func() time.Time
	// Logger logs events of the data sources. Required.
	Logger *slog.Logger

	// OpenTimeout limits one attempt to open a source while serving. Default 5 s.
	OpenTimeout time.Duration
	// RetryInterval is the shortest time between two attempts to open a source that failed. Default 1 s.
	RetryInterval time.Duration
	// Parallel is the number of sources that are opened and checked at the same time. Default 4.
	Parallel int
	// TileBytes is how much memory vector tiles may take that are kept for the next request. The features from which tiles are
	// drawn may take twice as much. Default 64 MiB.
	TileBytes int
}

// Validate checks the configuration and returns an error that wraps errConfig.
func (c Config) Validate() error {
	switch {
	case len(c.Drivers) == 0:
		return fmt.Errorf("%w: no drivers", errConfig)
	case c.LookupEnv == nil, c.ReadFile == nil:
		return fmt.Errorf("%w: LookupEnv and ReadFile are required", errConfig)
	case c.Logger == nil:
		return fmt.Errorf("%w: Logger is required", errConfig)
	case c.OpenTimeout < 0, c.RetryInterval < 0, c.Parallel < 0, c.TileBytes < 0:
		return fmt.Errorf("%w: negative value", errConfig)
	}
	return nil
}

func (c Config) withDefaults() Config {
	if c.Private == nil {
		c.Private = func(string) bool { return false }
	}
	if c.ClusterTime == nil {
		c.ClusterTime = time.Now
	}
	if c.OpenTimeout == 0 {
		c.OpenTimeout = 5 * time.Second
	}
	if c.RetryInterval == 0 {
		c.RetryInterval = time.Second
	}
	if c.Parallel == 0 {
		c.Parallel = 4
	}
	if c.TileBytes == 0 {
		c.TileBytes = 64 << 20
	}
	return c
}
