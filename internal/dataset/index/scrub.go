package index

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
)

// Scrub verifies the checksum of an open index again, and revokes the index if it is damaged. That finds changes which
// Intact cannot see, because they leave the size and time of the file alone. pace is called with the size of each read,
// and may sleep. Scrub reports whether it found damage; it finds none after the context has ended.
func (x *Index) Scrub(ctx context.Context, pace func(bytes int)) (damaged bool) {
	err := x.Guard(func() error {
		damaged = x.scrub(ctx, pace)
		return nil
	})
	return damaged || err != nil
}

// ScrubColumns is Scrub for the attached column indexes. A damaged one is rebuilt at its next use.
func (x *Index) ScrubColumns(ctx context.Context, pace func(bytes int)) (damaged bool) {
	for _, name := range x.indexed.names() {
		c := x.indexed.acquire(name)
		if c == nil {
			continue
		}
		err := x.Guard(func() error {
			damaged = c.scrub(ctx, pace) || damaged
			return nil
		})
		damaged = damaged || err != nil
		c.release()
	}
	return damaged
}

// errScrubStopped ends a scrub without a verdict.
var errScrubStopped = errors.New("the scrub was stopped")

func (m *mapping) scrub(ctx context.Context, pace func(bytes int)) (damaged bool) {
	var from io.ReaderAt = bytes.NewReader(m.content)
	// The file shares its pages with the mapping, and reading it adds nothing to the resident memory of the process.
	if file := m.reopen(); file != nil {
		defer func() { _ = file.Close() }() // it was only read
		from = file
	}
	paced := readerAtFunc(func(p []byte, offset int64) (int, error) {
		pace(len(p))
		if ctx.Err() != nil || m.Revoked() {
			return 0, errScrubStopped
		}
		return from.ReadAt(p, offset)
	})
	err := verify(paced, m.Size(), new(json.RawMessage))
	if err == nil || errors.Is(err, errScrubStopped) {
		return false
	}
	m.Revoke()
	return true
}

// reopen returns the file that is mapped, or nil if there is none or it cannot be opened any more.
func (m *mapping) reopen() *os.File {
	file, err := os.Open(m.path)
	if err != nil {
		return nil
	}
	if info, err := file.Stat(); err != nil || !os.SameFile(info, m.file) {
		_ = file.Close() // it was not even read
		return nil
	}
	return file
}

type readerAtFunc func(p []byte, offset int64) (int, error)

func (f readerAtFunc) ReadAt(p []byte, offset int64) (int, error) { return f(p, offset) }
