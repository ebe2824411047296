package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
)

// Config is what a Saver needs.
type Config struct {
	// Directory is where backups are kept; it is made if it is missing, 0700.
	Directory string
	// Bucket takes the place of Directory. Only a node for which Leads is true uploads to it.
	Bucket *objectstore.Bucket
	Leads  func() bool
	// Interval is between two backups, at least minInterval.
	Interval time.Duration
	// Keep is how many of the newest backups stay if the disk has room; at least 1.
	Keep int
	// ClusterName and NodeID are part of the files' names.
	ClusterName, NodeID string
	// ClusterID returns the id of the node's cluster, also before the log is applied, or "" if it has none yet.
	ClusterID func() string
	// Read returns a state that holds everything that was acknowledged.
	Read func(ctx context.Context) (*fsm.State, error)
	// Write writes a state with its data files.
	Write func(ctx context.Context, w io.Writer, state *fsm.State) error
	// Headroom returns how many bytes beyond Raft's reserve the node needs on the disk of Directory. Old backups are
	// deleted to keep them free. It is optional.
	Headroom func() int64
	// Postpone reports whether there is nothing worth saving yet. No backup is then saved or deleted. It is optional.
	Postpone func() bool
	// Now is the cluster clock, so that nodes which share a directory agree on the age of its backups.
	Now    func() time.Time
	Logger *slog.Logger
}

// minInterval is the shortest interval.
const minInterval = time.Second

// errConfig is in the chain of everything that New finds.
var errConfig = errors.New("backup: the configuration cannot be used")

// Validate names the first field that is wrong.
func (c *Config) Validate() error {
	switch {
	case (c.Directory == "") == (c.Bucket == nil):
		return fmt.Errorf("%w: either Directory or Bucket is required", errConfig)
	case c.Bucket != nil && c.Leads == nil:
		return fmt.Errorf("%w: Bucket needs Leads", errConfig)
	case c.Interval < minInterval:
		return fmt.Errorf("%w: Interval is %s, at least %s", errConfig, c.Interval, minInterval)
	case c.Keep < 1:
		return fmt.Errorf("%w: Keep is %d, at least 1", errConfig, c.Keep)
	case c.ClusterName == "" || c.NodeID == "" || c.ClusterID == nil || c.Read == nil || c.Write == nil || c.Now == nil || c.Logger == nil:
		return fmt.Errorf("%w: ClusterName, NodeID, ClusterID, Read, Write, Now and Logger are required", errConfig)
	}
	return nil
}
