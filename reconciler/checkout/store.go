package checkout

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync"
)

// Files up to smallBytes stay in memory, within maxMemoryBytes in all. A plan looks only at the few that changed.
const (
	smallBytes     = 64 << 10
	maxMemoryBytes = 32 << 20
)

// temporaryStore is a folder of files that are named by their hashes. Unlike a node's store it syncs nothing, and writes
// a small file only when its path is needed.
type temporaryStore struct {
	dir string

	mu sync.Mutex
	// unwritten has the small files by their hashes. buffered counts the bytes that were ever added to it.
	unwritten map[string][]byte
	buffered  int64
	// linked has the paths of the files that are in the working tree, by their hashes.
	linked map[string]string
}

func (s *temporaryStore) path(hash string) string { return filepath.Join(s.dir, hash) }

func (s *temporaryStore) Has(hash string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.linked[hash] != "" || s.unwritten[hash] != nil || s.isWritten(hash)
}

func (s *temporaryStore) isWritten(hash string) bool {
	_, err := os.Stat(s.path(hash))
	return err == nil
}

func (s *temporaryStore) Link(hash, path string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.linked[hash] = path
}

func (s *temporaryStore) Put(size int64, content io.Reader) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if size > smallBytes || s.buffered+size > maxMemoryBytes {
		return s.write(content)
	}
	small, err := io.ReadAll(content)
	if err != nil {
		return "", err
	}
	sum := sha256.Sum256(small)
	hash := hex.EncodeToString(sum[:])
	if s.unwritten[hash] == nil {
		s.unwritten[hash] = small
		s.buffered += size
	}
	return hash, nil
}

// locate returns the path of a file, which it writes if it is still in memory. A copy is preferred to the working tree,
// because nobody edits it.
func (s *temporaryStore) locate(hash string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if content, ok := s.unwritten[hash]; ok {
		if _, err := s.write(bytes.NewReader(content)); err == nil { // otherwise opening the file fails
			delete(s.unwritten, hash)
		}
	}
	if original, ok := s.linked[hash]; ok && !s.isWritten(hash) {
		return original
	}
	return s.path(hash)
}

func (s *temporaryStore) write(content io.Reader) (string, error) {
	file, err := os.CreateTemp(s.dir, "partial-")
	if err != nil {
		return "", err
	}
	digest := sha256.New()
	_, err = io.Copy(io.MultiWriter(file, digest), content)
	if err := errors.Join(err, file.Close()); err != nil {
		return "", errors.Join(err, os.Remove(file.Name()))
	}
	hash := hex.EncodeToString(digest.Sum(nil))
	return hash, os.Rename(file.Name(), s.path(hash))
}
