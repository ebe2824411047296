// Package spool buffers HTTP responses, so that a slow client holds neither a CPU nor a database connection. The
// beginning of a response is kept in memory, and the rest in an unlinked temporary file.
package spool

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/honua-io/honua-gitops/internal/network/admission"
)

// ErrFull means that neither memory nor disk has room for more of a response.
var ErrFull = errors.New("no room for the response")

const (
	chunkBytes = 32 << 10
	// maxChunks is how much of one response may be in memory: 4 MiB.
	maxChunks = 128
	// diskStep is how much of the disk's quota is taken at a time.
	diskStep = 1 << 20
)

// Pool has the room that all responses share.
type Pool struct {
	Memory, Disk *admission.Quota
	// Directory is where files are made. It is created if it is missing.
	Directory string
	// Available returns how many more bytes the directory's disk may take.
	Available func() int64

	chunks sync.Pool // of *chunk
}

type chunk = [chunkBytes]byte

// Buffer is one response. It must be closed.
type Buffer struct {
	pool   *Pool
	client string

	chunks   []*chunk
	inMemory int

	file             *os.File
	onDisk, reserved int64
}

// NewBuffer returns an empty response for a client.
func (p *Pool) NewBuffer(client string) *Buffer { return &Buffer{pool: p, client: client} }

// Len returns the number of bytes that were written.
func (b *Buffer) Len() int64 { return int64(b.inMemory) + b.onDisk }

// Write appends bytes. Every error wraps ErrFull; what was written before it can still be read.
func (b *Buffer) Write(p []byte) (n int, err error) {
	for n < len(p) && (b.inMemory < len(b.chunks)*chunkBytes || b.addChunk()) {
		copied := copy(b.chunks[len(b.chunks)-1][b.inMemory%chunkBytes:], p[n:])
		n += copied
		b.inMemory += copied
	}
	if n == len(p) {
		return n, nil
	}
	written, err := b.writeFile(p[n:])
	if err != nil {
		err = fmt.Errorf("%w: %w", ErrFull, err)
	}
	return n + written, err
}

func (b *Buffer) addChunk() bool {
	if b.file != nil || len(b.chunks) == maxChunks || !b.pool.Memory.Take(b.client, chunkBytes) {
		return false
	}
	next, ok := b.pool.chunks.Get().(*chunk)
	if !ok {
		next = new(chunk)
	}
	b.chunks = append(b.chunks, next)
	return true
}

func (b *Buffer) writeFile(p []byte) (n int, err error) {
	if need := b.onDisk + int64(len(p)) - b.reserved; need > 0 {
		need = max(need, diskStep)
		if need > b.pool.Available() || !b.pool.Disk.Take(b.client, need) {
			return 0, errors.New("the disk, or the share of it for responses, is full")
		}
		b.reserved += need
	}
	if b.file == nil {
		b.file, err = b.pool.createFile()
		if err != nil {
			return 0, err
		}
	}
	n, err = b.file.Write(p)
	b.onDisk += int64(n)
	return n, err
}

// createFile returns a file that is deleted already, so that a crash leaves no features behind.
func (p *Pool) createFile() (*os.File, error) {
	if err := os.MkdirAll(p.Directory, 0o700); err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(p.Directory, "honua-response-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(file.Name()); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// WriteTo writes all bytes of the response.
func (b *Buffer) WriteTo(w io.Writer) (n int64, err error) {
	for i, c := range b.chunks {
		written, err := w.Write(c[:min(chunkBytes, b.inMemory-i*chunkBytes)])
		n += int64(written)
		if err != nil {
			return n, err
		}
	}
	if b.file == nil {
		return n, nil
	}
	if _, err := b.file.Seek(0, io.SeekStart); err != nil {
		return n, err
	}
	rest, err := io.CopyN(w, b.file, b.onDisk) // unlike a section of the file, this lets a connection use sendfile
	return n + rest, err
}

// Close frees the room. The buffer is empty afterwards, and can be used again.
func (b *Buffer) Close() {
	for _, c := range b.chunks {
		b.pool.chunks.Put(c)
	}
	if b.file != nil {
		_ = b.file.Close() // nobody reads it again
	}
	b.pool.Memory.Return(b.client, int64(len(b.chunks))*chunkBytes)
	b.pool.Disk.Return(b.client, b.reserved)
	*b = Buffer{pool: b.pool, client: b.client}
}
