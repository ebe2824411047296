package dataset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

const (
	// smallBytes is the size up to which GeoJSON is imported in this process, and without waiting for other imports. That
	// takes less time than to start a child, and the reader's memory is bounded by the size of the file.
	smallBytes = 1 << 20
	// maxIndexBytes limits one index. A small archive, or a table with long names and empty cells, can grow a thousandfold.
	maxIndexBytes = 16 << 30
	// temporaryEnding marks an index that is being written.
	temporaryEnding = ".tmp"
)

// ErrNoRoom says that an index fits neither on the disk nor into memory.
var ErrNoRoom = errors.New("there is no room for the index")

// load opens the index that is on disk, or builds it.
func (c *Cache) load(ctx context.Context, key string, r request) (*index.Index, error) {
	name := r.spec.Files[0].Path
	if c.config.Directory != "" {
		x, err := index.Open(c.path(key))
		if err == nil {
			return x, nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			c.config.Logger.WarnContext(ctx, "an index cannot be read, and is built again", "data_file", name, "error", err.Error())
		}
	}
	j := &job{Spec: r.spec, Memory: c.config.MaxMemory}
	if r.spec.Dialect < catalog.WithAccess { // such files had no limit when they were deployed
		j.Memory += 8 * r.spec.Size()
	}
	for _, file := range r.spec.Files {
		path, err := r.locate(file)
		if err != nil {
			return nil, err
		}
		j.Paths = append(j.Paths, path)
	}
	if !j.isSmall() {
		release, err := c.Acquire(ctx)
		if err != nil {
			return nil, err
		}
		defer release()
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.config.MaxTime, &FileError{Path: name, Reason: fmt.Sprintf("its import took longer than %v", c.config.MaxTime)})
	defer cancel()
	m := &meter{job: j, size: r.spec.Size(), progress: r.progress, ended: func() error { return context.Cause(ctx) }}
	if c.config.Directory != "" {
		x, err := c.buildOnDisk(ctx, key, m)
		if !errors.Is(err, ErrNoRoom) {
			return x, err
		}
		c.config.Logger.WarnContext(ctx, "an index cannot be written, and is built in memory", "data_file", name, "error", err.Error())
	}
	return c.buildInMemory(ctx, m)
}

func (j *job) isSmall() bool {
	return j.Spec.Type == catalog.TypeGeoJSON && j.Spec.Size() <= smallBytes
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
	err = c.build(ctx, m, func(part []byte) error {
		if err := c.checkReserve(0); err != nil {
			return err
		}
		_, err := file.Write(part)
		return err
	})
	closeErr := file.Close()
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
	m.write, m.written, m.err = write, 0, nil
	if c.config.Executable == "" || m.job.isSmall() {
		err = m.job.run(ctx, m)
	} else {
		err = m.job.runChild(ctx, c.config.Executable, m)
	}
	return cmp.Or(m.err, context.Cause(ctx), err)
}

// meter is the destination of an import in the process that wants the index.
type meter struct {
	job      *job
	size     int64 // of the files
	progress func(done int64)
	ended    func() error
	write    func([]byte) error

	written, work int64
	err           error
}

func (m *meter) noRoom(err error) error {
	return fmt.Errorf("%s: %w: %w", m.job.Spec.Files[0].Path, ErrNoRoom, err)
}

func (m *meter) Write(part []byte) (int, error) {
	m.written += int64(len(part))
	if m.written > maxIndexBytes {
		m.err = m.job.invalid("its index would be larger than %d GiB; split it into several layers", maxIndexBytes>>30)
	} else if err := m.write(part); err != nil {
		m.err = m.noRoom(err)
	}
	return len(part), cmp.Or(m.err, m.advance(len(part)))
}

// advance estimates how far the import is. Most read and write four times the size of their files. For those that need more,
// the estimate grows ever more slowly, so that it shows progress until the end.
func (m *meter) advance(bytes int) error {
	m.work += int64(bytes)
	if m.progress != nil && m.size > 0 {
		passes := float64(m.work) / float64(m.size)
		share := passes / 5
		if passes > 4 {
			share = 1 - 0.8/passes
		}
		m.progress(int64(share * float64(m.size)))
	}
	return m.ended()
}
