package node

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/durable"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// DataFolder is the folder below DataDirectory with the data files of the repository, which are named by their SHA-256.
const DataFolder = "data"

// dataStore keeps data files on disk, so that layers read them like other files, and a node serves before a quorum is
// back. The data source that opens a file checks its hash again.
type dataStore struct {
	files     durable.Files
	directory string

	mu sync.Mutex // held while a file is written or looked at
	// verified has the files that this process wrote or checked.
	verified map[string]bool
}

func openDataStore(files durable.Files, directory string) (*dataStore, error) {
	if err := files.MkdirAll(directory, 0o700); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBundle, err)
	}
	return &dataStore{files: files, directory: directory, verified: map[string]bool{}}, nil
}

// put writes a file that is not there yet, or is damaged.
func (s *dataStore) put(stored *fsm.DataFile) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.verified[stored.SHA256] && s.size(stored.SHA256) == stored.Size || s.check(stored.SHA256) == nil {
		return nil
	}
	err := s.files.Write(filepath.Join(s.directory, stored.SHA256), func(f durable.File) error {
		_, err := stored.WriteTo(f)
		return err
	})
	if err != nil {
		return fmt.Errorf("%w: data file %s: %w", ErrDisk, stored.SHA256, err)
	}
	s.verified[stored.SHA256] = true
	return nil
}

// size returns the size of a file, or -1.
func (s *dataStore) size(hash string) int64 {
	f, err := s.files.OpenFile(filepath.Join(s.directory, hash), os.O_RDONLY, 0)
	if err != nil {
		return -1
	}
	defer func() { _ = f.Close() }() // it was only read
	n, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return -1
	}
	return n
}

// check reads a file and compares its hash.
func (s *dataStore) check(hash string) error {
	f, err := s.files.OpenFile(filepath.Join(s.directory, hash), os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // it was only read
	sum := sha256.New()
	if _, err := io.Copy(sum, bufio.NewReader(f)); err != nil {
		return err
	}
	if got := hex.EncodeToString(sum.Sum(nil)); got != hash {
		return fmt.Errorf("%w: data file %s is damaged: its SHA-256 is %s", ErrBundle, hash, got)
	}
	s.verified[hash] = true
	return nil
}

// prune deletes the files that are not wanted any more.
func (s *dataStore) prune(wanted func(hash string) bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	names, err := s.files.ReadDir(s.directory)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrBundle, err)
	}
	for _, name := range names {
		if hash, _, _ := strings.Cut(name, "."); wanted(hash) {
			continue
		}
		delete(s.verified, name)
		if err := s.files.Remove(filepath.Join(s.directory, name)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return fmt.Errorf("%w: %w", ErrBundle, err)
		}
	}
	return nil
}

// storeData puts the data files of a model on disk. If the disk fails, this node ends.
func (n *Node) storeData(state *fsm.State, model *catalog.Model) error {
	for _, file := range model.DataFiles() {
		stored := state.DataFile(file.SHA256)
		if stored == nil || !stored.Complete() {
			continue // the disk may have it; else the data source says what is missing
		}
		if err := n.data.put(stored); err != nil {
			n.fail(err)
			return err
		}
	}
	return nil
}

// pruneData deletes the data files that neither the state has nor this node serves.
func (n *Node) pruneData() error {
	served := map[string]bool{}
	for _, s := range n.Serves() {
		if current, release, ok := n.config.Registry.Current(s.Environment); ok {
			for _, file := range current.Model().DataFiles() {
				served[file.SHA256] = true
			}
			release()
		}
	}
	return n.data.prune(func(hash string) bool {
		stored := n.config.Store.State().DataFile(hash)
		return served[hash] || stored != nil && stored.Complete()
	})
}

// repairData writes the damaged data files of an environment again, and reports whether there were any.
func (n *Node) repairData(environment string) bool {
	current, release, ok := n.config.Registry.Current(environment)
	if !ok {
		return false
	}
	defer release()
	repaired := false
	for _, file := range current.Model().DataFiles() {
		if n.data.damaged(file.SHA256) {
			repaired = n.storeData(n.config.Store.State(), &catalog.Model{DataSources: []catalog.DataSource{{Data: file}}}) == nil || repaired
		}
	}
	return repaired
}

// damaged reads a file again and reports whether it is missing or has another hash.
func (s *dataStore) damaged(hash string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.verified, hash)
	return s.check(hash) != nil
}
