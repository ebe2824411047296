package identity

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// content is what a checksummed file holds.
type content[T any] interface {
	// sealed returns the content with its checksum, as it is written.
	sealed() T
	// complete reports whether all required fields were read.
	complete() bool
	// unsealed reports whether the file was written by an older build, without a checksum.
	unsealed() bool
}

// file is a small JSON file with a checksum. Its content is replaced on disk first, and then in memory. Readers get the
// content without a lock, because an fsync can take seconds, and the other nodes wait for their responses.
type file[T content[T]] struct {
	path    string
	writing sync.Mutex
	current atomic.Pointer[T]
}

func newFile[T content[T]](path string, first T) *file[T] {
	f := &file[T]{path: path}
	f.current.Store(&first)
	return f
}

// get returns the content. Callers must not change what it refers to.
func (f *file[T]) get() T { return *f.current.Load() }

// update replaces the content, unless change returns false.
func (f *file[T]) update(change func(*T) bool) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	next := f.get()
	if !change(&next) {
		return nil
	}
	if err := write(f.path, next); err != nil {
		return err
	}
	f.current.Store(&next)
	return nil
}

// write atomically replaces a file with a value and its checksum.
func write[T content[T]](path string, c T) error {
	data, err := encode(c.sealed())
	if err != nil {
		return err
	}
	if err := durable.WriteFile(path, data); err != nil {
		return writeError(err)
	}
	return nil
}

// writeError says whether a file was not written because too many are open, or because something is wrong with the directory.
func writeError(cause error) error {
	if durable.OutOfDescriptors(cause) {
		return fmt.Errorf("%w: %w", failure.ErrFileLimit, cause)
	}
	return fmt.Errorf("%w: %w", failure.ErrDataDirectory, cause)
}

// read returns the content of a file. found is false if there is no file, and intact is false if it is damaged.
func read[T content[T]](path string) (c T, found, intact bool, err error) {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return c, false, false, nil
	}
	if err != nil {
		return c, false, false, fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	c, intact = parse[T](data)
	return c, true, intact, nil
}

// parse reads the content of a file. ok is false if it is damaged.
func parse[T content[T]](data []byte) (c T, ok bool) {
	if err := unmarshalExactly(data, &c); err != nil || !c.complete() {
		return c, false
	}
	if c.unsealed() {
		return c, true
	}
	again, err := encode(c.sealed())
	return c, err == nil && bytes.Equal(again, data)
}

// checksumOf returns the CRC-32C of a value's JSON, hexadecimal.
func checksumOf(v any) string {
	data, _ := json.Marshal(v) // of structures of texts and numbers: never fails
	return fmt.Sprintf("%08x", crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
}

func encode(v any) ([]byte, error) {
	data, err := json.MarshalIndent(v, "", "  ")
	return append(data, '\n'), err
}

// unmarshalExactly is like json.Unmarshal, but refuses unknown members. Otherwise damage in the name of the checksum
// would switch the check off.
func unmarshalExactly(data []byte, v any) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(v); err != nil {
		return err
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return errors.New("something follows its end")
	}
	return nil
}
