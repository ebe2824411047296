package dataset

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// errRemoved ends the import of a file that must not be kept.
var errRemoved = errors.New("a data file has been removed from the cluster")

// trashPrefix marks a file that is being deleted.
const trashPrefix = "deleted."

// Kept names an index that Prune retains, by the Key and the Files of its Spec.
type Kept struct {
	Key   string
	Files []model.DataFile
}

// Prune deletes unused indexes, their column indexes, and files left by a crash. It retains indexes that are listed in keep, in
// use or new, unless removed reports their data file as removed: those are always deleted and revoked. removed may be nil.
func (c *Cache) Prune(keep []Kept, removed func(sha256 string) bool) error {
	isRemoved := func(file model.DataFile) bool { return removed != nil && removed(file.SHA256) }
	kept := make(map[string]bool, len(keep))
	for _, k := range keep {
		kept[k.Key] = !slices.ContainsFunc(k.Files, isRemoved)
	}
	for _, done := range c.cancelImports(removed) {
		<-done
	}
	c.pruning.Lock()
	defer c.pruning.Unlock()
	trash, err := c.evictUnused(kept, removed)
	for _, path := range trash {
		err = errors.Join(err, c.removeAll(path))
	}
	if len(trash) > 0 { // removed data must not come back after a power loss
		err = errors.Join(err, durable.SyncDirectory(c.config.Directory))
	}
	return err
}

// EvictCaptures revokes the indexes of the captures that are not retained, and ends their imports. The next Prune deletes
// them. Unlike a removed file, such a capture may be imported again.
func (c *Cache) EvictCaptures(retained func(sha256 string) bool) {
	isErased := func(e *entry) bool {
		return e.spec.Type == fileformat.Capture && e.spec.has(func(hash string) bool { return !retained(hash) })
	}
	var ends []<-chan struct{}
	c.mu.Lock()
	for _, e := range c.entries {
		if e.building() && isErased(e) {
			e.cancel(errRemoved)
			ends = append(ends, e.done)
		}
	}
	c.mu.Unlock()
	for _, done := range ends {
		<-done
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	evict := func(e *entry) bool { return isErased(e) && e.evict(true, false) }
	maps.DeleteFunc(c.entries, func(_ string, e *entry) bool { return evict(e) })
	c.retired = slices.DeleteFunc(c.retired, evict)
}

// evictUnused drops the entries that Prune does not retain, and returns the files to delete. Deleting a large file takes
// too long for the lock, which the first request for each new index needs.
func (c *Cache) evictUnused(kept map[string]bool, removed func(sha256 string) bool) (trash []string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries == nil {
		return nil, ErrClosed
	}
	now := time.Now()
	maps.DeleteFunc(c.entries, func(key string, e *entry) bool {
		if kept[key] {
			e.expires = time.Time{}
			return false
		}
		return e.evict(e.spec.has(removed), now.Before(e.expires))
	})
	c.retired = slices.DeleteFunc(c.retired, func(e *entry) bool { return e.evict(e.spec.has(removed), false) })
	maps.DeleteFunc(c.columns.blocked, func(_ columnID, until time.Time) bool { return !until.IsZero() && now.After(until) })
	return c.sweep(kept)
}

// cancelImports ends the imports and column builds of removed files, refuses new ones, and returns what to wait for.
func (c *Cache) cancelImports(removed func(sha256 string) bool) (ends []<-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.removed = removed
	for _, e := range c.entries {
		if e.building() && e.spec.has(removed) {
			e.cancel(errRemoved)
			ends = append(ends, e.done)
		}
	}
	return append(ends, c.cancelColumn()...)
}

// evict gives up an entry unless it is still needed, and reports whether it did.
func (e *entry) evict(removed, recent bool) bool {
	if e.building() {
		return false
	}
	inUse := recent || (e.index != nil && e.index.Shared())
	if inUse && !removed {
		return false
	}
	if e.index != nil {
		e.index.Revoke()
		e.index.Close()
	}
	return true
}

// sweep renames the files that belong to no entry and are not kept, so that new imports can use their names.
func (c *Cache) sweep(kept map[string]bool) (trash []string, err error) {
	files, err := os.ReadDir(c.config.Directory)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, nil
	}
	for _, file := range files {
		key, _, _ := strings.Cut(file.Name(), ".")
		e := c.entries[key]
		building := e != nil && e.building()
		sorting := e != nil && c.columns.running != nil && c.columns.running.key == key
		complete := file.Name()[len(key):] == indexEnding || strings.HasSuffix(file.Name(), columnEnding)
		needed := complete && (e != nil || kept[key])
		if building || sorting || needed {
			continue
		}
		from := filepath.Join(c.config.Directory, file.Name())
		to := filepath.Join(c.config.Directory, trashPrefix+strings.TrimPrefix(file.Name(), trashPrefix))
		if os.Rename(from, to) != nil { // a full disk may have no room for the name
			err = errors.Join(err, c.removeAll(from))
		}
		trash = append(trash, to)
	}
	return trash, err
}

// Discard deletes the index of a file that has been replaced. Those who have it open can go on using it.
func (c *Cache) Discard(spec Spec) {
	key := spec.Key()
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[key]
	if e == nil || e.building() {
		return
	}
	delete(c.entries, key)
	c.cancelColumn() // it cleans up after itself
	if e.index != nil {
		for _, path := range append(c.columnFiles(key), e.index.Path()) {
			_ = os.Remove(path) // Prune tries again
		}
		e.index.Close()
	}
}
