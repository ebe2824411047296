package gitsync

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// ReadCache holds the files of an environment's latest read, so that the next one reads only those that Git names
// differently. The history, the policy and the signatures are always read. All requests with one cache must have the same
// Environment, Limits and Selector, and a Store. The zero value is empty. It is safe for concurrent use.
type ReadCache struct{ latest atomic.Pointer[snapshot] }

// snapshot is what one read found. It is immutable once it is in a cache.
type snapshot struct {
	// inputs is zero if data files were deferred.
	inputs inputs
	// configuration has the files that are not data, by path.
	configuration map[string]cachedFile
	// files, unread and noEnvironment are as in the Result.
	files         []File
	unread        []string
	noEnvironment bool
	// patterns name the data files, as in Request.DeployedData.
	patterns string
}

// cachedFile is a file's content and its Git id.
type cachedFile struct {
	id      string
	content []byte
}

// inputs identify the parts of a commit that decide which files an environment has.
type inputs struct {
	// Folders has the Git ids of the environment's folder and the common one.
	Folders string
	// Patterns can match outside those folders, and Elsewhere is a hash of what a search for them finds.
	Patterns  []string
	Elsewhere string
}

// previousRead is what a job knows of the snapshot that its host has.
type previousRead struct {
	Inputs inputs
	// Files is their number, and NewlyNamed are the data files among them that the deployed commit did not name.
	Files      int
	NewlyNamed []string
}

func (r roots) folders() string { return r.environment.String() + r.common.String() }

// hashOfSearch identifies the files that a search found, and those that it passed by.
func hashOfSearch(found []entry, passed []string) string {
	hash := sha256.New()
	for _, file := range found {
		fmt.Fprintf(hash, "%s %s\x00", file.hash, file.path)
	}
	fmt.Fprint(hash, pinned.Current.QuoteList(passed))
	return hex.EncodeToString(hash.Sum(nil))
}

// reuse reports whether the commit has the inputs of the previous read, and the host still has its files. Any fault is
// left to the full read.
func (c *collector) reuse(ctx context.Context, parts roots) bool {
	previous := c.task.Previous.Inputs
	if previous.Folders != parts.folders() {
		return false
	}
	found := listing{tree: c.tree, limits: c.limits}
	err := found.search(ctx, entry{hash: parts.root}, previous.Patterns)
	if err != nil || hashOfSearch(found.files, found.unread) != previous.Elsewhere {
		return false
	}
	result, err := c.host.cached(cacheQuery{All: true})
	if err != nil || !result.All {
		return false
	}
	c.patterns = previous.Patterns
	c.elsewhere = found.files
	return true
}

// cachedSizes returns the size of each configuration file that the host has, and notCached for the others.
func (c *collector) cachedSizes(files []entry) ([]int64, error) {
	if !c.task.Caches || len(files) == 0 {
		return slices.Repeat([]int64{notCached}, len(files)), nil
	}
	var query cacheQuery
	for _, file := range files {
		query.Files = append(query.Files, [2]string{file.path, file.id()})
	}
	result, err := c.host.cached(query)
	return result.Sizes, err
}

// cacheQuery is a message from a job to the cache of its request. One field is set.
type cacheQuery struct {
	// All queries whether all files of the previous read can be used again.
	All bool `json:",omitempty"`
	// Files requests configuration files by path and Git id.
	Files [][2]string `json:",omitempty"`
	// Inputs are those of the files that are being read.
	Inputs *inputs `json:",omitempty"`
}

// cacheResult says which contents the job leaves out, because the host adds them.
type cacheResult struct {
	All   bool    `json:",omitempty"`
	Sizes []int64 `json:",omitempty"`
}

const notCached = -1

// cachedRead is the host's side of one request with a cache.
type cachedRead struct {
	request  Request
	limits   Limits
	previous *snapshot
	next     snapshot
	reused   bool
	// received counts the bytes of new contents.
	received int64
}

// newCachedRead returns nil for a request that cannot use a cache.
func newCachedRead(request Request, limits Limits) *cachedRead {
	if request.Cache == nil || request.Store == nil || request.Selector == nil {
		return nil
	}
	return &cachedRead{
		request: request, limits: limits,
		previous: cmp.Or(request.Cache.latest.Load(), &snapshot{}), next: snapshot{configuration: map[string]cachedFile{}},
	}
}

// describe tells a task what the cache has.
func (c *cachedRead) describe(t *task) {
	t.Caches = true
	t.Previous = previousRead{Inputs: c.previous.inputs, Files: len(c.previous.files)}
	if c.previous.patterns != c.request.DeployedData {
		t.Previous.NewlyNamed = newlyNamed(c.previous.files, c.request.deployedPatterns())
	}
}

// retainer is a DataStore with a cheaper form of Has, which does not read the disk.
type retainer interface{ Retain(sha256 string) bool }

var _ retainer = (*blobstore.Lease)(nil)

// stillHas is the store's Has for a file of the previous read. Damage since then is for the store's scrub to find.
func (c *cachedRead) stillHas(hash string) bool {
	if store, ok := c.request.Store.(retainer); ok {
		return store.Retain(hash)
	}
	return c.request.Store.Has(hash)
}

// storeHas returns a form of the store's Has that reads the disk only for files which the previous read lacked.
func (c *cachedRead) storeHas() func(hash string) bool {
	previous := make(map[string]bool, len(c.previous.files))
	for _, file := range c.previous.files {
		previous[file.SHA256] = true
	}
	return func(hash string) bool {
		if previous[hash] {
			return c.stillHas(hash)
		}
		return c.request.Store.Has(hash)
	}
}

func (c *cachedRead) query(query cacheQuery) (cacheResult, error) {
	lost := func(file File) bool { return file.SHA256 != "" && !c.stillHas(file.SHA256) }
	c.reused = query.All && !slices.ContainsFunc(c.previous.files, lost)
	result := cacheResult{All: c.reused}
	if query.Inputs != nil {
		c.next.inputs = *query.Inputs
	}
	for _, file := range query.Files {
		path := file[0]
		id := file[1]
		if len(path) > maxPathBytes || !untrusted.IsObjectName(id) || len(c.next.configuration) > c.limits.MaxFiles {
			return result, errOversized
		}
		known, again := c.next.configuration[path] // a job starts over if it was killed, or its mirror was damaged
		if !again {
			known = c.previous.configuration[path]
		}
		size := int64(len(known.content))
		if known.id != id || known.content == nil {
			known = cachedFile{id: id}
			size = notCached
		}
		c.next.configuration[path] = known
		result.Sizes = append(result.Sizes, size)
	}
	return result, nil
}

// fill keeps the contents that the job has sent, and adds those that it left out. A missing one must not pass for an
// empty file (I17). c may be nil.
func (c *cachedRead) fill(files []File) error {
	for i, file := range files {
		if file.SHA256 != "" {
			continue
		}
		if c != nil {
			files[i].Content = c.contentOf(file)
		}
		if files[i].Content == nil {
			return errTruncated
		}
	}
	return nil
}

func (c *cachedRead) contentOf(file File) []byte {
	known, announced := c.next.configuration[file.Path]
	if announced && known.content == nil && c.received+int64(len(file.Content)) <= c.limits.MaxBundleBytes {
		c.received += int64(len(file.Content))
		known.content = file.Content
		c.next.configuration[file.Path] = known
	}
	return known.content
}

// complete adds to a result what the job left out, and updates the cache. c may be nil.
func (c *cachedRead) complete(r *Result) error {
	if err := c.fill(r.Files); err != nil || c == nil {
		return err
	}
	if c.reused {
		r.Files = c.previous.files
		r.Unread = c.previous.unread
		r.NoEnvironment = c.previous.noEnvironment
		return nil
	}
	next := c.next // a copy, so that the cache does not keep the previous snapshot alive
	next.files = r.Files
	next.unread = r.Unread
	next.noEnvironment = r.NoEnvironment
	if len(r.Deferred) > 0 {
		next.inputs = inputs{}
	}
	c.request.Cache.latest.Store(&next)
	return nil
}
