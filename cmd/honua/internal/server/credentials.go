package server

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// credentialStore has the tokens and sessions that this node knows. Raft applies its log only when there is a leader, so a
// node that starts without one, or on a full disk, takes them from a file of its own.
type credentialStore struct {
	store  *fsm.Store
	files  durable.Files
	path   string
	logger *slog.Logger
	now    func() time.Time
	// connected reports whether this node has caught up, and is in contact with a leader.
	connected func() bool
	// limit is Auth.ReadersWithoutLeader.
	limit time.Duration

	// loaded has the credentials of the file, until the state is at least as new.
	loaded atomic.Pointer[fsm.State]
	// leaderSeen is when this node was connected last, in Unix milliseconds; 0 if that is unknown.
	leaderSeen atomic.Int64

	// What the file has. Only load and save use them.
	saved     *fsm.State
	savedSeen int64
	failing   bool
}

// credentialRecord is the content of the file.
type credentialRecord struct {
	LeaderSeen int64  `json:"leaderSeenMs"`
	Snapshot   []byte `json:"snapshot"`
}

// contactInterval is how often a node notes that it has a leader.
const contactInterval = time.Second

func (c *credentialStore) load() {
	var record credentialRecord
	err := c.files.ReadRecord(c.path, &record)
	if err == nil {
		c.saved, err = fsm.ReadSnapshot(bytes.NewReader(record.Snapshot))
	}
	switch {
	case err == nil:
		c.savedSeen = record.LeaderSeen
		c.loaded.Store(c.saved)
		c.leaderSeen.Store(record.LeaderSeen)
	case !errors.Is(err, fs.ErrNotExist):
		c.logger.Warn("tokens read no private layers on this node until it has a leader", "error", err)
	}
}

// State returns a state with the newest tokens and sessions that this node knows.
func (c *credentialStore) State() *fsm.State {
	if loaded := c.loaded.Load(); loaded != nil {
		if c.store.State().Index() < loaded.Index() && !c.connected() {
			return loaded
		}
		c.loaded.Store(nil)
	}
	return c.store.State()
}

// upToDate reports whether this node has had a leader recently enough to honour its tokens for private layers.
func (c *credentialStore) upToDate() bool {
	seen := c.leaderSeen.Load()
	return (seen != 0 && c.now().Sub(time.UnixMilli(seen)).Abs() < c.limit) || c.connected()
}

// Run keeps the file up to date until the context ends.
func (c *credentialStore) Run(ctx context.Context) error {
	for {
		changed := c.store.Changed()
		c.save(ctx.Err() == nil && c.connected())
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the end of the context is the normal way to stop
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(clock.UntilTick(contactInterval)):
		}
	}
}

// save writes each change of the credentials. While there is a leader it writes the time only now and then, which can shorten
// the limit after a crash by a twentieth.
func (c *credentialStore) save(connected bool) {
	lag := int64(0)
	if connected {
		c.leaderSeen.Store(c.now().UnixMilli())
		lag = max(c.limit/20, contactInterval).Milliseconds()
	}
	state, seen := c.State(), c.leaderSeen.Load()
	same := c.saved != nil && c.saved.SameCredentials(state) && c.saved.Meta().ClusterID == state.Meta().ClusterID
	if seen == 0 || (same && seen-c.savedSeen <= lag) {
		return
	}
	state = state.Credentials()
	var snapshot bytes.Buffer
	err := fsm.WriteSnapshot(&snapshot, state)
	if err == nil {
		err = c.files.WriteRecord(c.path, credentialRecord{LeaderSeen: seen, Snapshot: snapshot.Bytes()})
	}
	if err == nil {
		c.saved, c.savedSeen, c.failing = state, seen, false
		return
	}
	if !same { // a revoked token must not come back at the next start
		c.saved, err = nil, errors.Join(err, c.files.Remove(c.path))
	}
	if !c.failing {
		c.logger.Warn("the tokens cannot be stored for a start without a leader", "error", err)
	}
	c.failing = true
}
