package planning

import (
	"bytes"
	"errors"
	"log/slog"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

// ErrNotKept means that a state does not have a version.
var ErrNotKept = errors.New("the bundle is not kept")

// These limit a cache between two calls of Prune. A version counts with the size of its files.
const (
	maxVersions        = 1 << 13
	maxVersionBytes    = 128 << 20
	maxComparisonBytes = 32 << 20
)

// Versions caches one immutable model for each environment and digest, before restrictions. A node's control loops
// share it. It is safe for concurrent use, and a nil Versions parses everything again.
type Versions struct {
	files  *parser.Cache
	parsed *lru.Cache[versionKey, Version]
	// fingerprints has those of the last call of LayerFingerprints, by environment.
	fingerprints *lru.Cache[string, []fingerprintedLayer]
	// These two caches map an environment to its list of captured tables. `captured` is for the active version, and
	// `upcoming` is for a version that is waiting or being deployed. Package capture fills and reads both caches through
	// CapturedTables and UpcomingTables.
	captured, upcoming *lru.Cache[string, any]
	// comparisons has results about versions, which stay valid for good; see remember.
	comparisons *lru.Cache[comparisonKey, any]
	// lost and replicated have data files of all versions.
	lost, replicated *fileSet
}

type versionKey struct{ environment, digest string }

// NewVersions returns an empty cache. logger may be nil.
func NewVersions(logger *slog.Logger) *Versions {
	return &Versions{
		files:        parser.NewCache(logger),
		parsed:       lru.New[versionKey, Version](maxVersions, maxVersionBytes),
		fingerprints: lru.New[string, []fingerprintedLayer](maxVersions, maxVersions),
		captured:     lru.New[string, any](maxVersions, maxVersions),
		upcoming:     lru.New[string, any](maxVersions, maxVersions),
		comparisons:  lru.New[comparisonKey, any](maxVersions, maxComparisonBytes),
		lost:         new(fileSet),
		replicated:   new(fileSet),
	}
}

// Files returns the cache with which files are parsed, which may be nil.
func (c *Versions) Files() *parser.Cache {
	if c == nil {
		return nil
	}
	return c.files
}

// CapturedTables returns the cache in which package capture keeps the active tables of each environment. That package imports
// this one, so the values have no type here. It is nil if c is.
func (c *Versions) CapturedTables() *lru.Cache[string, any] {
	if c == nil {
		return nil
	}
	return c.captured
}

// UpcomingTables is like CapturedTables, but for a version that is waiting or being deployed.
func (c *Versions) UpcomingTables() *lru.Cache[string, any] {
	if c == nil {
		return nil
	}
	return c.upcoming
}

// Stored returns a version of a state. The digest "" stands for an environment that serves nothing.
func (c *Versions) Stored(state *fsm.State, environment, digest string) (Version, error) {
	if digest == "" {
		return Version{}, nil
	}
	stored := state.Version(digest)
	if stored == nil {
		return Version{}, ErrNotKept
	}
	return c.Get(environment, digest, func() (StoredVersion, error) {
		return UnpackVersion(stored.Compressed, stored.RawSize)
	})
}

// Get returns a version. If that is not cached, it calls open, which must return the version with this digest.
func (c *Versions) Get(environment, digest string, open func() (StoredVersion, error)) (Version, error) {
	key := versionKey{environment, digest}
	if c != nil {
		if known, ok := c.parsed.Get(key); ok {
			return known, nil
		}
	}
	b, err := open()
	if err != nil {
		return Version{}, err
	}
	version, err := c.parseWith(c.Files().ParseShared, environment, b)
	if err == nil && c != nil {
		c.parsed.Add(key, version, parser.SizeOf(b.Files, b.Data))
	}
	return version, err
}

// Parse parses the files in b. Unlike Get, it returns a Version that shares no memory with the cached versions. If the
// files are invalid, the error is the first model.Problem of severity Error.
func (c *Versions) Parse(environment string, b StoredVersion) (Version, error) {
	return c.parseWith(c.Files().Parse, environment, b)
}

type parseFunc func(model.Dialect, string, []parser.File, []model.DataFile) parser.Parsed

func (c *Versions) parseWith(parse parseFunc, environment string, b StoredVersion) (Version, error) {
	parsed := parse(max(b.Dialect, dialects.Initial), environment, b.Files, b.Data)
	v := Version{Model: parsed.Model, Dialect: b.Dialect}
	v.Policy = bytes.Clone(b.Policy) // or it would keep the whole version in memory
	for _, problem := range parsed.Problems {
		if problem.Severity == model.Error {
			return Version{}, problem
		}
		v.Warnings = append(v.Warnings, problem)
	}
	if b.Dialect < dialects.PrivateLayers {
		v.Ignored = c.Files().Ignored(environment, b.Files, b.Data)
	}
	v.Warnings = slices.Clip(v.Warnings)
	return v, nil
}

// Forget drops the versions of an environment, after one of their models was found damaged. They can share memory.
func (c *Versions) Forget(environment string) {
	if c != nil {
		c.parsed.RemoveFunc(func(key versionKey) bool { return key.environment == environment })
		c.comparisons.RemoveFunc(func(key comparisonKey) bool { return key.environment == environment })
		c.files.Forget(environment)
		c.fingerprints.Remove(environment)
		c.captured.Remove(environment)
		c.upcoming.Remove(environment)
	}
}

// Prune keeps only the versions that are active or being deployed, and those with data files that may be next.
func (c *Versions) Prune(state *fsm.State) {
	if c == nil {
		return
	}
	wanted := map[versionKey]bool{}
	for env := range state.Environments() {
		for _, b := range state.VersionsAtHand(env) {
			wanted[versionKey{env.Name, b.Digest}] = len(b.Data) > 0 // the model names their indexes
		}
		wanted[versionKey{env.Name, env.Base().Digest}] = true
		if env.Operation != nil {
			wanted[versionKey{env.Name, env.Operation.Digest}] = true
		}
	}
	c.parsed.RemoveFunc(func(key versionKey) bool { return !wanted[key] })
	isGone := func(environment string) bool { return state.Environment(environment) == nil }
	c.fingerprints.RemoveFunc(isGone)
	c.captured.RemoveFunc(isGone)
	c.upcoming.RemoveFunc(func(environment string) bool {
		env := state.Environment(environment)
		return env == nil || (env.Operation == nil && len(env.Waiting) == 0)
	})
}
