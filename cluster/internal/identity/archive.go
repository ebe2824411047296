package identity

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"uuid"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// Mark is a file in a data directory that makes the next start archive its log and snapshots. The node then joins as a
// learner, and gets the state from the others. The content of the file tells the operator why.
type Mark string

const (
	// Quarantine is for a log whose state has diverged. Only the newest such log is kept for inspection, to limit disk use.
	Quarantine Mark = "quarantine"
	// Rejoin is for the log of another timeline. It may have decisions that no other log has, and nothing deletes it.
	Rejoin Mark = "rejoin"
)

const (
	// QuarantineFolder holds the log and the snapshots that were quarantined last.
	QuarantineFolder = "quarantined"
	// RejoinFolder begins the names of the folders that hold logs of other timelines.
	RejoinFolder = "before-rejoin-"
)

// Set marks a data directory.
func (m Mark) Set(directory, reason string) error {
	if err := durable.WriteFile(filepath.Join(directory, string(m)), []byte(reason+"\n")); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	return nil
}

// Apply archives the log if the mark exists, and returns the reason. Each step can be repeated after a crash, and the
// mark is removed last.
func (m Mark) Apply(directory string) (reason string, err error) {
	path := filepath.Join(directory, string(m))
	content, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	if m == Quarantine {
		err = quarantine(directory)
	} else {
		_, err = Archive(directory)
	}
	if err != nil {
		return "", err
	}
	if err := errors.Join(os.Remove(path), durable.SyncDirectory(directory)); err != nil {
		return "", fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	return string(content), nil
}

func quarantine(directory string) error {
	archive := filepath.Join(directory, QuarantineFolder)
	if _, err := os.Stat(filepath.Join(directory, storage.LogFile)); err == nil {
		if err := os.RemoveAll(archive); err != nil {
			return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
		}
	}
	return move(directory, archive, directoryFile, storage.SnapshotFolder, storage.LogFile)
}

// Archive moves the log and its files into a folder of their own, which it returns. It moves the incarnation last,
// because that names the folder. If the incarnation file is missing, it writes a new one first.
func Archive(directory string) (archive string, err error) {
	path := filepath.Join(directory, directoryFile)
	d, found, intact, err := read[Directory](path)
	switch {
	case err != nil:
		return "", err
	case !found:
		if _, err := os.Stat(filepath.Join(directory, storage.LogFile)); errors.Is(err, fs.ErrNotExist) {
			return "", nil // it was moved before a crash
		}
		d = Directory{Incarnation: uuid.New().String(), Started: true}
		if err := write(path, d); err != nil {
			return "", err
		}
	case !intact:
		return "", corruptFileError(path)
	}
	archive = filepath.Join(directory, RejoinFolder+d.Incarnation)
	return archive, move(directory, archive, storage.SnapshotFolder, storage.LogFile, progressFile, startsFile, LineageFile, directoryFile)
}

// Archives returns the folders with archived logs in a data directory.
func Archives(directory string) (folders []string, err error) {
	entries, err := os.ReadDir(directory)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	for _, entry := range entries {
		if entry.Name() != QuarantineFolder && !strings.HasPrefix(entry.Name(), RejoinFolder) {
			continue
		}
		folder := filepath.Join(directory, entry.Name())
		if _, err := os.Stat(filepath.Join(folder, storage.LogFile)); err == nil {
			folders = append(folders, folder)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
		}
	}
	return folders, nil
}

// move moves files into another folder, in their order, and returns when they are there on disk too.
func move(directory, into string, names ...string) error {
	if err := os.MkdirAll(into, 0o700); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	for _, name := range names {
		err := os.Rename(filepath.Join(directory, name), filepath.Join(into, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
		}
	}
	if err := errors.Join(durable.SyncDirectory(into), durable.SyncDirectory(directory)); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	return nil
}
