package node

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
)

// errStoredVersion means that a stored version cannot be read or written, or is damaged.
var errStoredVersion = errors.New("the stored content")

// errDisk means that a version could not be written. The content of the disk is
// then unknown, and the node must end.
var errDisk = errors.New("a write to this node's disk failed")

// versionMagic begins a file of the store; the size of the version follows.
const versionMagic = "HONUABND"

// maxStored limits the memory, in bytes, that a damaged size at the beginning of a file can cause.
const maxStored = 1 << 30

// versionSuffix ends the files' names.
const versionSuffix = ".bundle"

var digestPattern = regexp.MustCompile(`^[0-9a-f]{64}$`)

// versionStore keeps versions on disk by digest, so that a node serves before a
// quorum is back. Files are replaced atomically and checked when read.
type versionStore struct {
	files     durable.Files
	directory string

	// synced has the digests of the versions whose directory entries have been fsynced. Being readable proves nothing:
	// another goroutine may have renamed the file into place without having synced the directory yet (I6).
	synced sync.Map
}

func openVersionStore(files durable.Files, directory string) (*versionStore, error) {
	if err := files.MkdirAll(directory, 0o700); err != nil {
		return nil, fmt.Errorf("%w: %w", errStoredVersion, err)
	}
	s := &versionStore{files: files, directory: directory}
	if err := s.removeTempFiles(); err != nil {
		return nil, err
	}
	return s, s.adopt()
}

// adopt syncs the directory, and then counts the versions of an earlier process as safe. That process may have died
// before it synced them.
func (s *versionStore) adopt() error {
	names, err := s.files.ReadDir(s.directory)
	if err == nil {
		err = s.files.SyncDirectory(s.directory)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errStoredVersion, err)
	}
	for _, name := range names {
		if digest, ok := strings.CutSuffix(name, versionSuffix); ok {
			s.synced.Store(digest, nil)
		}
	}
	return nil
}

// removeTempFiles removes the unfinished files of a process that died.
func (s *versionStore) removeTempFiles() error {
	return s.remove(func(name string) bool { return !strings.HasSuffix(name, versionSuffix) })
}

func (s *versionStore) path(digest string) string {
	return filepath.Join(s.directory, digest+versionSuffix)
}

// put stores a version that is not there yet. When it returns, the version is on disk. Two goroutines may store the same
// version at once, because both write the same file.
func (s *versionStore) put(digest string, compressed []byte, rawSize int64) error {
	if !digestPattern.MatchString(digest) {
		return fmt.Errorf("%w: %q is no digest", errStoredVersion, digest)
	}
	if _, kept := s.synced.Load(digest); kept {
		if _, err := s.get(digest); err == nil {
			return nil
		}
	}
	var content bytes.Buffer
	content.WriteString(versionMagic)
	_ = binary.Write(&content, binary.BigEndian, rawSize) // a bytes.Buffer takes everything
	content.Write(compressed)
	failpoint.Reach(failpoint.BeforeStageSync)
	if err := s.write(digest, content.Bytes()); durable.OutOfDescriptors(err) {
		return fmt.Errorf("%w %s: %w", errStoredVersion, digest, err)
	} else if err != nil {
		return fmt.Errorf("%w: %w %s: %w", errDisk, errStoredVersion, digest, err)
	}
	s.synced.Store(digest, nil)
	failpoint.Reach(failpoint.AfterStageSync)
	return nil
}

// get returns the canonical bytes of a version, after it has checked their digest.
func (s *versionStore) get(digest string) ([]byte, error) {
	data, err := s.files.ReadFile(s.path(digest))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errStoredVersion, err)
	}
	header := len(versionMagic) + 8
	if len(data) < header || string(data[:len(versionMagic)]) != versionMagic {
		return nil, fmt.Errorf("%w %s: it is damaged: its beginning is not a bundle's", errStoredVersion, digest)
	}
	rawSize := int64(binary.BigEndian.Uint64(data[len(versionMagic):header]))
	encoded, err := versioncodec.Decompress(data[header:], rawSize, maxStored)
	if err != nil {
		return nil, fmt.Errorf("%w %s: it is damaged: %w", errStoredVersion, digest, err)
	}
	if got := versioncodec.Digest(encoded); got != digest {
		return nil, fmt.Errorf("%w %s: it is damaged: its digest is %s", errStoredVersion, digest, got)
	}
	return encoded, nil
}

// prune deletes the versions that are not wanted any more. It does not touch
// files that another goroutine is writing.
func (s *versionStore) prune(wanted func(digest string) bool) error {
	return s.remove(func(name string) bool {
		digest, ok := strings.CutSuffix(name, versionSuffix)
		return ok && !wanted(digest)
	})
}

func (s *versionStore) remove(unwanted func(name string) bool) error {
	names, err := s.files.ReadDir(s.directory)
	if err != nil {
		return fmt.Errorf("%w: %w", errStoredVersion, err)
	}
	for _, name := range names {
		if !unwanted(name) {
			continue
		}
		s.synced.Delete(strings.TrimSuffix(name, versionSuffix))
		if err := s.files.Remove(filepath.Join(s.directory, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("%w: %w", errStoredVersion, err)
		}
	}
	return nil
}

// write replaces the file of a version, also if somebody has deleted the directory since the start.
func (s *versionStore) write(digest string, content []byte) error {
	if err := s.files.WriteFile(s.path(digest), content); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := s.files.RecreateDirectory(s.directory); err != nil {
		return err
	}
	return s.files.WriteFile(s.path(digest), content)
}
