package dataset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"
	"syscall"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/platform/hugepage"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

const (
	// Files up to these sizes are imported inline: in this process, bypassing the scheduler. That is faster than starting
	// a child process, and the file size bounds the reader's memory. The CSV limit is lower because the reader pads each
	// short row to the width of the header.
	inlineGeoJSONBytes = 1 << 20
	inlineCSVBytes     = 64 << 10
	// inlineIndexBytes limits the index of an inline import. An import that exceeds it restarts in a child process.
	inlineIndexBytes = 4 << 20
	// smallBytes is the size up to which an import is a small job.
	smallBytes = 4 << 20
	// childBytes is about what a child needs apart from its features.
	childBytes = 96 << 20
	// maxAttempts limits how often an import is started whose child dies.
	maxAttempts = 3
	// maxIndexBytes limits one index. A small archive, or a table with long names and empty cells, can grow a thousandfold.
	maxIndexBytes = 16 << 30
	// temporaryEnding marks an index that is being written.
	temporaryEnding = ".tmp"
)

// ErrNoRoom says that an index fits neither on the disk nor into memory.
var ErrNoRoom = errors.New("there is no room for the index")

// errTooLargeInline means that the index of an inline import exceeds inlineIndexBytes.
var errTooLargeInline = errors.New("the index is too large for an inline import")

// openStored returns the index that is on disk, or nil.
func (c *Cache) openStored(ctx context.Context, key string, spec Spec) *index.Index {
	if c.config.Directory == "" {
		return nil
	}
	x, err := index.Open(c.path(key))
	if err == nil {
		return x
	}
	if !errors.Is(err, fs.ErrNotExist) {
		c.config.Logger.WarnContext(ctx, "an index cannot be read, and is built again", "data_file", spec.Files[0].Path, "error", err.Error())
	}
	return nil
}

// newJob locates the files of a request.
func (c *Cache) newJob(r request) (*job, error) {
	j := &job{Spec: r.spec, Memory: c.config.MaxMemory, inline: fitsInline(r.spec), readers: c.config.Readers, verified: c.config.Verified}
	j.newRemainder = c.config.NewRemainder
	j.process = &c.process
	if r.spec.Dialect < dialects.FileFormats { // such files had no limit when they were deployed
		j.Memory += 8 * r.spec.Size()
	}
	for _, file := range r.spec.Files {
		path, err := r.locate(file)
		if err != nil {
			return nil, err
		}
		j.Paths = append(j.Paths, path)
	}
	return j, nil
}

// schedule imports when the scheduler admits it, and again if the child dies. That is usually the OOM killer's doing, so the
// next attempts wait until the child's whole limit is free. After a backoff there is only one attempt.
func (c *Cache) schedule(ctx context.Context, key string, j *job, e *entry) (x *index.Index, err error) {
	slot := &e.job
	slot.Memory = min(j.Memory, childBytes+j.Spec.Size())
	if e.shortages > 0 {
		slot.Memory = j.Memory
	}
	if j.isSmall() {
		slot.Class = scheduler.Small
	}
	for attempt := 1; ; attempt++ {
		err = c.config.Jobs.Run(ctx, slot, func(ctx context.Context) (err error) {
			x, err = c.runImport(ctx, key, j, e)
			if errors.Is(err, errSharedChild) {
				j.alone = true
				x, err = c.runImport(ctx, key, j, e)
			}
			return err
		})
		if !errors.Is(err, ErrKilled) || attempt == maxAttempts || e.shortages > 0 {
			return x, err
		}
		c.config.Logger.WarnContext(ctx, "an import was killed, and is retried", "data_file", j.Spec.Files[0].Path, "attempt", attempt, "error", err.Error())
		slot.Memory = j.Memory
		j.alone = true
	}
}

func (c *Cache) runImport(ctx context.Context, key string, j *job, e *entry) (*index.Index, error) {
	name := j.Spec.Files[0].Path
	ctx, cancel := context.WithTimeoutCause(ctx, c.config.MaxTime, &FileError{Path: name, Reason: fmt.Sprintf("its import took longer than %v", c.config.MaxTime)})
	defer cancel()
	m := &meter{job: j, size: j.Spec.Size(), progress: e.waiters.advance, requester: scheduler.RequesterOf(ctx), ended: func() error { return context.Cause(ctx) }}
	m.report()
	if c.config.Directory != "" {
		x, err := c.buildOnDisk(ctx, key, m)
		if !errors.Is(err, ErrNoRoom) {
			return x, err
		}
		c.config.Logger.WarnContext(ctx, "an index cannot be written, and is built in memory", "data_file", name, "error", err.Error())
	}
	return c.buildInMemory(ctx, m)
}

func (j *job) isSmall() bool { return j.Spec.Size() <= smallBytes }

// fitsInline reports whether a source is small enough for an inline import. Binary formats never qualify, because they
// can be compressed, or have readers that are not memory-safe.
func fitsInline(spec Spec) bool {
	switch spec.Type {
	case fileformat.GeoJSON, fileformat.JSON:
		return spec.Size() <= inlineGeoJSONBytes
	case fileformat.CSV:
		return spec.Size() <= inlineCSVBytes
	}
	return false
}

// buildOnDisk does not sync the file: if a power loss damages it, its checksum shows that.
func (c *Cache) buildOnDisk(ctx context.Context, key string, m *meter) (*index.Index, error) {
	if err := os.MkdirAll(c.config.Directory, 0o700); err != nil {
		return nil, m.noRoom(err)
	}
	file, err := os.CreateTemp(c.config.Directory, key+".*"+temporaryEnding)
	if err != nil {
		return nil, m.noRoom(err)
	}
	defer func() { _ = os.Remove(file.Name()) }() // it has been renamed, or else Prune tries again
	buffered := hugepage.NewWriter(file)
	err = c.build(ctx, m, func(part []byte) error {
		if err := c.checkReserve(0); err != nil {
			return err
		}
		_, err := buffered.Write(part)
		return err
	})
	closeErr := cmp.Or(buffered.Flush(), file.Close())
	if err != nil {
		return nil, err
	}
	if closeErr != nil {
		return nil, m.noRoom(closeErr)
	}
	if err := os.Rename(file.Name(), c.path(key)); err != nil {
		return nil, m.noRoom(err)
	}
	x, err := index.Open(c.path(key))
	if err != nil {
		return nil, m.noRoom(err)
	}
	return x, nil
}

// checkReserve returns ENOSPC if writing so many bytes would leave less than the reserve of the disk.
func (c *Cache) checkReserve(size int64) error {
	disk, err := c.statfs(c.config.Directory)
	known := err == nil && disk.Size > 0
	if known && disk.Free < uint64(size)+min(uint64(c.config.ReserveBytes), disk.Size/4) {
		return syscall.ENOSPC
	}
	return nil
}

func (c *Cache) buildInMemory(ctx context.Context, m *meter) (*index.Index, error) {
	room := c.config.MaxHeapBytes - c.heapBytes()
	content := make([]byte, 0, max(0, min(room, m.size+m.size/4)))
	err := c.build(ctx, m, func(part []byte) error {
		if int64(len(content)+len(part)) > room {
			return fmt.Errorf("it cannot be written to disk, and indexes may take only %d MiB of memory", c.config.MaxHeapBytes>>20)
		}
		content = append(content, part...)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return index.Load(content)
}

// build runs an import. If the destination ended it, that is the error, whatever the reader made of it.
func (c *Cache) build(ctx context.Context, m *meter, write func([]byte) error) (err error) {
	m.write = write
	m.written = 0
	m.err = nil
	if c.config.Executable == "" || m.job.inline {
		err = m.job.run(ctx, m)
	} else {
		err = c.runChild(ctx, m.job, m, m.report)
	}
	return cmp.Or(m.err, context.Cause(ctx), err)
}

// meter is the destination of an import in the process that wants the index.
type meter struct {
	job       *job
	size      int64 // of the files
	progress  func(done int64)
	requester scheduler.Requester
	ended     func() error
	write     func([]byte) error

	// done is the estimate of advance.
	done          atomic.Int64
	written, work int64
	err           error
}

func (m *meter) noRoom(err error) error {
	return fmt.Errorf("%s: %w: %w", m.job.Spec.Files[0].Path, ErrNoRoom, err)
}

func (m *meter) Write(part []byte) (int, error) {
	m.written += int64(len(part))
	switch {
	case m.job.inline && m.written > inlineIndexBytes:
		m.err = errTooLargeInline
	case m.written > maxIndexBytes:
		m.err = m.job.invalid("its index would be larger than %d GiB; split it into several layers", maxIndexBytes>>30)
	default:
		if err := m.write(part); err != nil {
			m.err = m.noRoom(err)
		}
	}
	return len(part), cmp.Or(m.err, m.advance(len(part)))
}

// advance estimates how far the import is. Most read and write four times the size of their files. For those that need more,
// the estimate grows ever more slowly, so that it shows progress until the end.
func (m *meter) advance(bytes int) error {
	m.work += int64(bytes)
	if m.size > 0 {
		passes := float64(m.work) / float64(m.size)
		share := passes / 5
		if passes > 4 {
			share = 1 - 0.8/passes
		}
		m.done.Store(int64(share * float64(m.size)))
		m.report()
	}
	if m.progress != nil {
		m.progress(m.done.Load())
	}
	return m.ended()
}

// report tells the requester that the import advances. It may be called from any goroutine.
func (m *meter) report() {
	m.requester.Report(scheduler.Progress{Step: scheduler.StepImport, Done: m.done.Load(), Total: m.size})
}
