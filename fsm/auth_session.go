package fsm

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// sessionRecord is what the cluster knows about the sessions of people who signed in with a browser: a key that seals
// them, or one revoked session. The sessions themselves are in the browsers.
type sessionRecord struct {
	// ID is the id of the session. For a key it is its number.
	ID string
	// Key is empty for a session.
	Key []byte
	// At is when the key was generated, or when the session would have expired, in Unix milliseconds.
	At int64
}

const (
	// SessionKeyBytes is the length of a key.
	SessionKeyBytes = 32
	// SessionKeyLife is the age at which a key is replaced, in milliseconds.
	SessionKeyLife = 30 * 24 * 60 * 60 * 1000
	// retainedSessionKeys is how many keys are retained to open sessions. The newest one seals new ones.
	retainedSessionKeys = 2
	// maxSessionLife limits how long a revoked session is remembered, in milliseconds.
	maxSessionLife     = 24 * 60 * 60 * 1000
	maxSessionID       = 64
	maxRevokedSessions = 10_000
)

// SessionKeys returns the keys of sessions, the newest first.
func (s *State) SessionKeys() [][]byte {
	var keys [][]byte
	for _, r := range s.sessionKeys() {
		keys = append(keys, r.Key)
	}
	return keys
}

// SessionEnded reports whether a session was revoked.
func (s *State) SessionEnded(id string) bool { return tablesOf(s).sessions.get(id) != nil }

// NeedsSessionKey reports whether the leader has to generate a key at now, in Unix milliseconds.
func (s *State) NeedsSessionKey(now int64) bool {
	if !s.FormatEnabled(format.Sessions) {
		return false
	}
	keys := s.sessionKeys()
	return len(keys) == 0 || now-keys[0].At >= SessionKeyLife
}

func (s *State) sessionKeys() []*sessionRecord { return newestKeys(tablesOf(s).sessions.view) }

// keyIDPrefix is the prefix of the ids of keys. An increasing number follows it, so that keys sort by age.
const keyIDPrefix = "key "

func newestKeys(sessions view[sessionRecord]) []*sessionRecord {
	return slices.Collect(sessions.back(keyIDPrefix, keyIDPrefix+"\xff"))
}

// addSessionKey adds a new session key, and drops the oldest one.
func (c *change) addSessionKey(command *pb.AddSessionKey) (Result, error) {
	if len(command.GetKey()) != SessionKeyBytes {
		return Result{}, refuse(ClassInvalid, CodeBadKey, "a key for sessions has %d bytes, this has %d", SessionKeyBytes, len(command.GetKey()))
	}
	keys := newestKeys(c.sessions.view)
	if len(keys) > 0 && c.now()-keys[0].At < SessionKeyLife {
		return Result{}, refuse(ClassExists, CodeKeyExists, "the key for sessions is new enough")
	}
	for _, old := range keys[min(len(keys), retainedSessionKeys-1):] {
		c.sessions.drop(old.ID)
	}
	c.sessions.put(&sessionRecord{ID: keyIDPrefix + number(c.meta.Index), Key: command.GetKey(), At: c.now()})
	return Result{}, nil
}

// endSession makes all nodes refuse a session.
func (c *change) endSession(command *pb.EndSessionCommand) (Result, error) {
	if command.GetId() == "" || len(command.GetId()) > maxSessionID || strings.HasPrefix(command.GetId(), keyIDPrefix) {
		return Result{}, refuse(ClassInvalid, CodeBadSession, "the id of a session has 1 to %d letters and digits", maxSessionID)
	}
	for r := range c.sessions.all("") {
		if len(r.Key) == 0 && r.At <= c.now() {
			c.sessions.drop(r.ID)
		}
	}
	if c.sessions.len() >= maxRevokedSessions {
		return Result{}, refuse(ClassExhausted, CodeTooManySessions, "%d sessions were ended today", maxRevokedSessions)
	}
	if c.sessions.get(command.GetId()) == nil {
		c.sessions.put(&sessionRecord{ID: command.GetId(), At: min(command.GetUntilMs(), c.now()+maxSessionLife)})
	}
	return Result{}, nil
}

// keepSessions keeps the present keys and revoked sessions, and not those of a backup: a revoked session must not come
// back.
func (c *change) keepSessions(before *State) {
	for r := range c.sessions.all("") {
		c.sessions.drop(r.ID)
	}
	for r := range tablesOf(before).sessions.all("") {
		c.sessions.put(r)
	}
}
