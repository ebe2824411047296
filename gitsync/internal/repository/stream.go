package repository

import (
	"errors"
	"fmt"
	"io"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

// stream is an object that is being unpacked.
type stream struct {
	io.Reader
	kind  plumbing.ObjectType
	size  int64
	close func()
}

// Stream opens an object, or fails with ErrTooLarge if it has more than limit bytes. The reader fails instead of
// returning the last bytes if the content does not match its name. It must be closed before another object is read.
func (o *Objects) Stream(hash plumbing.Hash, kind plumbing.ObjectType, limit int64) (content io.ReadCloser, size int64, err error) {
	folder, at, err := o.find(hash)
	if err != nil {
		return nil, 0, err
	}
	s, err := folder.open(at, limit)
	if err != nil {
		return nil, 0, storeError(hash, err)
	}
	if s.kind != kind {
		s.close()
		return nil, 0, fmt.Errorf("%w: %s is a %s instead of a %s", failure.ErrDamaged, hash, s.kind, kind)
	}
	return &verifier{from: s, left: s.size, name: hash, hasher: plumbing.NewHasher(kind, s.size), progress: folder.scratch.progress}, s.size, nil
}

// verifier compares an object with its size and its name while it is read.
type verifier struct {
	from     stream
	left     int64
	name     plumbing.Hash
	hasher   plumbing.Hasher
	progress Progress
	err      error
}

func (v *verifier) Read(p []byte) (int, error) {
	if v.err != nil {
		return 0, v.err
	}
	n, err := io.ReadFull(v.from, p[:min(int64(len(p)), v.left)])
	_, _ = v.hasher.Write(p[:n]) // never fails
	v.progress.add(n)
	v.left -= int64(n)
	if err == nil && v.left == 0 {
		v.err = io.EOF
		err = v.end()
	}
	if errors.Is(err, io.EOF) {
		err = errors.New("it is smaller than it says")
	}
	if err != nil {
		v.err = storeError(v.name, err)
		return 0, v.err
	}
	return n, nil
}

func (v *verifier) end() error {
	if _, err := io.ReadFull(v.from, make([]byte, 1)); !errors.Is(err, io.EOF) {
		return errors.New("it is larger than it says, or damaged at its end")
	}
	if got := v.hasher.Sum(); got != v.name {
		return fmt.Errorf("it holds what is named %s", got)
	}
	return nil
}

func (v *verifier) Close() error {
	v.from.close()
	return nil
}

// ReadAll reads an object of a known size up to its EOF.
func ReadAll(from io.Reader, size int64) ([]byte, error) {
	content := make([]byte, size)
	if _, err := io.ReadFull(from, content); err != nil {
		return nil, err
	}
	_, err := io.Copy(io.Discard, from) // an empty object is verified only here
	return content, err
}

// Progress is told the numbers of bytes that are unpacked. It may be nil.
type Progress func(bytes int)

func (p Progress) add(bytes int) {
	if p != nil {
		p(bytes)
	}
}
