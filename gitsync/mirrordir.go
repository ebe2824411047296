package gitsync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
)

const (
	// markerFile shows that a directory is ours to change.
	markerFile = ".honua-mirror"
	markerText = "This directory is a mirror that Honua keeps. It may be deleted at any time; do not commit in it.\n"
	lockFile   = ".honua-lock"
	// pointerFile names the repository inside the directory, so that operators can use git there.
	pointerFile  = ".git"
	identityFile = "honua-identity"
	// partialFile marks a mirror that was cloned without the contents of files.
	partialFile = "honua-partial"
	clonePrefix = "mirror-"
	// lockBackoff is the backoff while another process holds the lock.
	lockBackoff = 20 * time.Millisecond
)

// mirrorDir is the directory in which mirrors are kept: one that is in use, named by the
// pointer file, and for a moment the one that will replace it. Replacing is one rename.
type mirrorDir struct {
	dir      string
	identity string
}

// openMirrorDir creates the directory if necessary. It fails with ErrConfig if the directory has other files.
func openMirrorDir(dir, identity string) (*mirrorDir, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrStorage, err)
	}
	owned, err := isOurs(dir)
	if err != nil {
		return nil, err
	}
	if !owned {
		return nil, fmt.Errorf("%w: %s is not empty and not a mirror of ours; choose another directory", ErrConfig, dir)
	}
	if err := os.WriteFile(filepath.Join(dir, markerFile), []byte(markerText), 0o600); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrStorage, err)
	}
	return &mirrorDir{dir: dir, identity: identity}, nil
}

// locked calls change while it holds the lock of the directory. It waits while another process has the lock.
func (h *mirrorDir) locked(ctx context.Context, change func() error) error {
	lock := flock.New(filepath.Join(h.dir, lockFile))
	held, err := lock.TryLock() // a free lock is taken even after ctx is done
	if err == nil && !held {
		_, err = lock.TryLockContext(ctx, lockBackoff)
	}
	if err != nil {
		return cmp.Or(ctx.Err(), fmt.Errorf("%w: %w", ErrStorage, err))
	}
	defer func() { _ = lock.Unlock() }()
	return change()
}

// isOurs reports whether a directory is missing, empty, or marked as a mirror of ours.
func isOurs(dir string) (bool, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	if err != nil {
		return false, fmt.Errorf("%w: %w", ErrStorage, err)
	}
	for _, entry := range entries {
		if entry.Name() == markerFile {
			return true, nil
		}
	}
	return len(entries) == 0, nil
}

// current returns the mirror in use. ok is false if there is none, or if its identity is another one.
func (h *mirrorDir) current() (path string, ok bool) {
	text, err := repository.ReadSmall(filepath.Join(h.dir, pointerFile))
	if err != nil {
		return "", false
	}
	name := strings.TrimSpace(strings.TrimPrefix(text, "gitdir: "))
	if !strings.HasPrefix(name, clonePrefix) || filepath.Base(name) != name {
		return "", false
	}
	path = filepath.Join(h.dir, name)
	identity, err := repository.ReadSmall(filepath.Join(path, identityFile))
	return path, err == nil && identity == h.identity
}

// fresh makes an empty bare repository beside the one in use.
func (h *mirrorDir) fresh(branch string) (string, error) {
	path, err := os.MkdirTemp(h.dir, clonePrefix+"*.git")
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrStorage, err)
	}
	files := map[string]string{
		"HEAD":       "ref: refs/heads/" + branch + "\n",
		"config":     "[core]\n\trepositoryformatversion = 0\n\tfilemode = true\n\tbare = true\n",
		identityFile: h.identity,
	}
	for _, folder := range []string{"objects/pack", "objects/info", "refs/heads"} {
		if err := os.MkdirAll(filepath.Join(path, folder), 0o700); err != nil {
			return "", fmt.Errorf("%w: %w", ErrStorage, err)
		}
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(path, name), []byte(text), 0o600); err != nil {
			return "", fmt.Errorf("%w: %w", ErrStorage, err)
		}
	}
	return path, nil
}

// adopt puts a mirror into use and removes all others.
func (h *mirrorDir) adopt(path string) error {
	pointer := filepath.Join(h.dir, pointerFile)
	draft := pointer + ".new"
	if err := os.WriteFile(draft, []byte("gitdir: "+filepath.Base(path)+"\n"), 0o600); err != nil {
		return fmt.Errorf("%w: %w", ErrStorage, err)
	}
	if err := os.Rename(draft, pointer); err != nil {
		return fmt.Errorf("%w: %w", ErrStorage, err)
	}
	h.sweep(path)
	return nil
}

// Forget deletes the clones in a directory for mirrors, with the downloads that are in progress. The next read clones
// again. It leaves a directory alone that is not one of ours.
func Forget(ctx context.Context, dir string) error {
	if _, err := os.Stat(filepath.Join(dir, markerFile)); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	h, err := openMirrorDir(dir, "")
	if err != nil {
		return err
	}
	return h.locked(ctx, h.removeClones)
}

func (h *mirrorDir) removeClones() error {
	clones, err := filepath.Glob(filepath.Join(h.dir, clonePrefix+"*"))
	if err != nil {
		return fmt.Errorf("%w: %w", ErrStorage, err)
	}
	for _, clone := range clones {
		if err := os.RemoveAll(clone); err != nil {
			return fmt.Errorf("%w: %w", ErrStorage, err)
		}
	}
	return nil
}

// sweep removes every mirror but one. A failed removal is retried next time.
func (h *mirrorDir) sweep(keep string) {
	others, _ := filepath.Glob(filepath.Join(h.dir, clonePrefix+"*"))
	for _, other := range others {
		if other != keep {
			_ = os.RemoveAll(other)
		}
	}
}

// size returns the bytes in the packs of all mirrors, with their indexes and downloads.
func (h *mirrorDir) size() (bytes int64) {
	files, _ := filepath.Glob(filepath.Join(h.dir, clonePrefix+"*", "objects", "pack", "*"))
	downloads, _ := filepath.Glob(filepath.Join(h.dir, clonePrefix+"*", downloadPrefix+"*", "objects", "pack", "*"))
	for _, name := range append(files, downloads...) {
		if info, err := os.Stat(name); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}

func isPartial(path string) bool { return exists(filepath.Join(path, partialFile)) }

func markPartial(path string) error {
	if err := os.WriteFile(filepath.Join(path, partialFile), nil, 0o600); err != nil {
		return fmt.Errorf("%w: %w", ErrStorage, err)
	}
	return nil
}
