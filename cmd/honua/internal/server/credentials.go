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
	// clock gets the saved time, so that a restart does not revive expired credentials (I38).
	clock *clock.Cluster
	// caughtUp reports whether the state has been current at some time since the start.
	caughtUp func() bool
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
	savedTime int64
	failing   bool
}

// credentialRecord is the content of the file.
type credentialRecord struct {
	LeaderSeen int64  `json:"leaderSeenMs"`
	Snapshot   []byte `json:"snapshot"`
	// ClusterTime is clock.Cluster.LowerBound.
	ClusterTime int64 `json:"clusterTimeMs,omitempty"`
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
		c.savedTime = record.ClusterTime
		c.clock.Resume(record.ClusterTime)
		c.loaded.Store(c.saved)
		c.leaderSeen.Store(record.LeaderSeen)
	case !errors.Is(err, fs.ErrNotExist):
		c.logger.Warn("tokens read no private layers on this node until it has a leader", "error", err)
	}
}

// State returns a state with the newest tokens and sessions that this node knows. A joining node has none, because the
// log that it replays has tokens that were revoked later.
func (c *credentialStore) State() *fsm.State {
	c.forgetOtherCluster()
	if c.joining() {
		return fsm.New()
	}
	if loaded := c.loaded.Load(); loaded != nil {
		if c.store.State().Index() < loaded.Index() && !c.caughtUp() {
			return loaded
		}
		c.loaded.Store(nil)
	}
	return c.store.State()
}

// forgetOtherCluster drops the credentials of the file once the node replays the log of another cluster. It then joins like
// a node without a file.
func (c *credentialStore) forgetOtherCluster() {
	loaded := c.loaded.Load()
	id := c.store.State().Meta().ClusterID
	if loaded != nil && id != "" && id != loaded.Meta().ClusterID && !c.caughtUp() {
		c.leaderSeen.Store(0)
		c.loaded.Store(nil)
	}
}

// joining reports whether this node has neither caught up, nor saved its credentials in an earlier run.
func (c *credentialStore) joining() bool { return c.leaderSeen.Load() == 0 && !c.caughtUp() }

// upToDate reports whether this node has had a leader recently enough to honour its tokens for private layers.
func (c *credentialStore) upToDate() bool {
	seen := c.leaderSeen.Load()
	return (seen != 0 && c.now().Sub(time.UnixMilli(seen)).Abs() < c.limit) || c.connected()
}

// Run keeps the file up to date until the context ends.
func (c *credentialStore) Run(ctx context.Context) error {
	for {
		changed := c.store.Changed()
		stops := ctx.Err() != nil
		c.save(!stops && c.connected(), stops)
		if stops {
			return nil //nolint:nilerr // the end of the context is the normal way to stop
		}
		select {
		case <-ctx.Done():
		case <-changed:
		case <-time.After(clock.UntilTick(contactInterval)):
		}
	}
}

// save writes each change of the credentials, each expiry of a token, and the time at which the node stops. While there is a leader it writes the time only now and then, which can shorten
// the limit after a crash by a twentieth.
func (c *credentialStore) save(connected, stops bool) {
	lag := int64(0)
	if connected {
		c.leaderSeen.Store(c.now().UnixMilli())
		lag = max(c.limit/20, contactInterval).Milliseconds()
	}
	state := c.State()
	seen := c.leaderSeen.Load()
	same := c.saved != nil && c.saved.SameCredentials(state) && c.saved.Meta().ClusterID == state.Meta().ClusterID
	now := c.clock.LowerBound()
	timeIsDue := seen-c.savedSeen > lag || (stops && now > c.savedTime) || expiresBetween(state, c.savedTime, now)
	if seen == 0 || (same && !timeIsDue) {
		return
	}
	state = state.Credentials()
	var snapshot bytes.Buffer
	err := fsm.WriteSnapshot(&snapshot, state)
	if err == nil {
		err = c.files.WriteRecord(c.path, credentialRecord{LeaderSeen: seen, Snapshot: snapshot.Bytes(), ClusterTime: now})
	}
	if err == nil {
		c.saved = state
		c.savedSeen = seen
		c.failing = false
		c.savedTime = now
		return
	}
	if !same { // a revoked token must not come back at the next start
		c.saved = nil
		err = errors.Join(err, c.files.Remove(c.path))
	}
	if !c.failing {
		c.logger.Warn("the tokens cannot be stored for a start without a leader", "error", err)
	}
	c.failing = true
}

// expiresBetween reports whether a token expires after one time, and no later than another.
func expiresBetween(state *fsm.State, from, to int64) bool {
	for token := range state.Tokens() {
		if from < token.Expires && token.Expires <= to {
			return true
		}
	}
	return false
}
