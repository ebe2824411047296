package gitsync

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/gofrs/flock"

	"github.com/honua-io/honua-gitops/gitsync/internal/protocol"
)

// downloadPrefix names the folders in a mirror that receive the contents of files. A download holds the lock of its own
// folder instead of the mirror's, because it can take many minutes.
const downloadPrefix = "download-"

var errMirrorReplaced = fmt.Errorf("%w: the mirror was replaced during a download", ErrUnavailable)

// fetchBlobs adds the contents of files to the mirror at path, and to the store that reads it.
func (f fetcher) fetchBlobs(ctx context.Context, store *objects, path string, names []string) error {
	for some := range slices.Chunk(names, maxWants) {
		err := f.download(ctx, store, path, some)
		if errors.Is(err, ErrCommitNotFound) {
			return fmt.Errorf("%w: %w", errBlobsRefused, err)
		}
		if errors.Is(err, ErrStorage) && !f.dir.isCurrent(ctx, path) {
			return errMirrorReplaced
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (f fetcher) download(ctx context.Context, store *objects, path string, names []string) error {
	var folder string
	var lock *flock.Flock
	err := f.dir.locked(ctx, func() (err error) {
		folder, lock, err = newDownload(path)
		return err
	})
	if err != nil {
		return err
	}
	defer func() { _ = lock.Unlock() }()
	defer os.RemoveAll(folder) //nolint:errcheck // sweepDownloads tries again
	if err := f.receive(ctx, folder, protocol.Want{Blobs: names}); err != nil {
		return err
	}
	return f.dir.locked(ctx, func() error {
		defer store.Pin()
		return movePacks(folder, path)
	})
}

// newDownload creates and locks a folder for a download. The caller holds the mirror's lock.
func newDownload(mirror string) (folder string, lock *flock.Flock, err error) {
	folder, err = os.MkdirTemp(mirror, downloadPrefix+"*")
	if err == nil {
		err = os.MkdirAll(filepath.Join(folder, "objects", "pack"), 0o700)
	}
	if err == nil {
		lock = flock.New(filepath.Join(folder, lockFile))
		err = lock.Lock() // the folder is new, so this does not wait
	}
	if err != nil {
		return "", nil, fmt.Errorf("%w: %w", ErrStorage, err)
	}
	return folder, lock, nil
}

// movePacks moves the packs of a download into the mirror. Indexes come last: a pack without one is not looked at.
func movePacks(download, mirror string) error {
	from := filepath.Join(download, "objects", "pack")
	to := filepath.Join(mirror, "objects", "pack")
	files, err := os.ReadDir(from)
	for _, ending := range []string{".pack", ".idx"} {
		for _, file := range files {
			if err == nil && filepath.Ext(file.Name()) == ending {
				err = os.Rename(filepath.Join(from, file.Name()), filepath.Join(to, file.Name()))
			}
		}
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrStorage, err)
	}
	return nil
}

// sweepDownloads removes the folders of downloads that were killed, and reports whether one is still in progress. The
// caller holds the mirror's lock.
func sweepDownloads(mirror string) (active bool) {
	folders, _ := filepath.Glob(filepath.Join(mirror, downloadPrefix+"*"))
	for _, folder := range folders {
		lock := flock.New(filepath.Join(folder, lockFile))
		if locked, err := lock.TryLock(); err == nil && !locked {
			active = true
			continue
		}
		_ = os.RemoveAll(folder) // the next read tries again
		_ = lock.Unlock()
	}
	return active
}

// isCurrent reports whether a mirror is still the one in use, after any replacement that is in progress.
func (h *mirrorDir) isCurrent(ctx context.Context, mirror string) bool {
	err := h.locked(ctx, func() error {
		if path, ok := h.current(); !ok || path != mirror {
			return errMirrorReplaced
		}
		return nil
	})
	return !errors.Is(err, errMirrorReplaced)
}
