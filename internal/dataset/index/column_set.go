package index

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// minIndexedFeatures is the size from which columns get indexes. A scan of fewer features takes less time than the rest of
// a request.
const minIndexedFeatures = 1000

// columnSet has the open column indexes of an index. Its lock is never held during I/O.
type columnSet struct {
	mu      sync.Mutex
	open    map[Column]*columnIndex
	missing func(Column) // may be nil
}

// OnMissingColumn sets the function that is told about each column index that a query had to do without. It is called when
// the query ends, and must not block.
func (x *Index) OnMissingColumn(missing func(Column)) {
	x.indexed.mu.Lock()
	defer x.indexed.mu.Unlock()
	x.indexed.missing = missing
}

// AttachColumn verifies a file that WriteColumn wrote, and lets queries use it. The caller must be a user of the index.
func (x *Index) AttachColumn(c Column, path string) error {
	opened, err := x.openColumn(c, path)
	if err != nil {
		return err
	}
	x.indexed.mu.Lock()
	defer x.indexed.mu.Unlock()
	if old := x.indexed.open[c]; old != nil {
		old.release()
	}
	if x.indexed.open == nil {
		x.indexed.open = make(map[Column]*columnIndex)
	}
	x.indexed.open[c] = opened
	return nil
}

// AttachedColumns returns the number of column indexes that queries can use, and their size in bytes.
func (x *Index) AttachedColumns() (count int, size int64) {
	x.indexed.mu.Lock()
	defer x.indexed.mu.Unlock()
	for _, c := range x.indexed.open {
		size += c.Size()
	}
	return len(x.indexed.open), size
}

// MissingColumnsOf returns the column indexes that another index has, and that this one could use but lacks.
func (x *Index) MissingColumnsOf(other *Index) []Column {
	columns := other.indexed.names()
	x.indexed.mu.Lock()
	defer x.indexed.mu.Unlock()
	return slices.DeleteFunc(columns, func(c Column) bool {
		return x.indexed.open[c] != nil || !x.mayIndex(c)
	})
}

func (x *Index) mayIndex(c Column) bool {
	return x.Len() >= minIndexedFeatures && x.meta.Summary.byName[c.Name] != nil
}

func (s *columnSet) names() []Column {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Collect(maps.Keys(s.open))
}

// acquire returns a column index, which the caller releases, or nil. One whose file was changed or deleted is dropped.
func (s *columnSet) acquire(c Column) *columnIndex {
	s.mu.Lock()
	found := s.open[c]
	if found != nil {
		found.Retain()
	}
	s.mu.Unlock()
	if found == nil || found.Intact() {
		return found
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open[c] == found {
		delete(s.open, c)
		found.release()
	}
	found.release()
	return nil
}

func (s *columnSet) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.open {
		c.release()
	}
	s.open = nil
}

// columnLease has the column indexes of one query, and nil for those that it would have liked to have.
type columnLease struct {
	data *Index
	held map[Column]*columnIndex
}

// errColumnDamaged ends a query whose column index was damaged while it ran. The next one scans.
var errColumnDamaged = fmt.Errorf("%w: a column index was damaged during the query", geo.ErrUnavailable)

// withColumns runs a query. The query fails if one of its column indexes was written to meanwhile, or could not be read.
func (x *Index) withColumns(query func(*columnLease) error) (err error) {
	lease := &columnLease{data: x}
	defer func() {
		cause := recover()
		if _, ofRuntime := cause.(runtime.Error); ofRuntime {
			lease.revoke() // the file may look intact although the disk fails
		}
		if !errors.Is(err, context.Canceled) { // a client that has gone causes no more work, but one that ran out of time does
			lease.askForMissing()
		}
		damaged := lease.release()
		if cause != nil && !damaged {
			panic(cause)
		}
		switch {
		case cause != nil:
			err = fmt.Errorf("%w: %v", errColumnDamaged, cause)
		case damaged:
			err = errColumnDamaged
		}
	}()
	return query(lease)
}

// get returns the index of a column, or nil.
func (l *columnLease) get(c Column) *columnIndex {
	if !l.data.mayIndex(c) {
		return nil
	}
	found, asked := l.held[c]
	if asked {
		return found
	}
	if l.held == nil {
		l.held = make(map[Column]*columnIndex)
	}
	l.held[c] = l.data.indexed.acquire(c)
	return l.held[c]
}

// inUse reports whether the query has a column index.
func (l *columnLease) inUse() bool {
	for _, c := range l.held {
		if c != nil {
			return true
		}
	}
	return false
}

// revoke keeps later queries from using the column indexes of this one.
func (l *columnLease) revoke() {
	for _, c := range l.held {
		if c != nil {
			c.Revoke()
		}
	}
}

// askForMissing reports the column indexes that the query had to do without.
func (l *columnLease) askForMissing() {
	for name, c := range l.held {
		if c != nil {
			continue
		}
		l.data.indexed.mu.Lock()
		missing := l.data.indexed.missing
		l.data.indexed.mu.Unlock()
		if missing != nil {
			missing(name)
		}
	}
}

// release ends the lease, and reports whether one of its column indexes was damaged.
func (l *columnLease) release() (damaged bool) {
	for _, c := range l.held {
		if c != nil {
			damaged = damaged || (!c.Intact() && c.Revoked())
			c.release()
		}
	}
	return damaged
}
