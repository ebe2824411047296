package gitsync

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
)

// fileTree is a configuration in a commit or on disk. The same code reads both, so that `honua validate` and the
// cluster agree.
type fileTree interface {
	list(folder entry) ([]object.TreeEntry, error)
	// contentID names the content of a file without reading it. Files with the same id have the same content. It is "" if
	// the content is unknown.
	contentID(file entry) string
	// fetch makes sure that files can be opened.
	fetch(ctx context.Context, files []entry) error
	// open fails with repository.ErrTooLarge if the file has more than limit bytes.
	open(file entry, limit int64) (content io.ReadCloser, size int64, err error)
}

// entry is a file or folder. On disk it has no hash.
type entry struct {
	path string
	hash plumbing.Hash
}

func (o *objects) list(folder entry) ([]object.TreeEntry, error) {
	if folder.hash.IsZero() {
		return nil, nil
	}
	return o.tree(folder.hash, folder.path)
}

func (*objects) contentID(file entry) string { return file.id() }

func (o *objects) fetch(ctx context.Context, files []entry) error {
	if o.fetchBlobs == nil {
		return nil
	}
	var missing []string
	seen := map[plumbing.Hash]bool{}
	for _, file := range files {
		if name := file.hash.String(); !seen[file.hash] && !o.Has(name) {
			missing = append(missing, name)
		}
		seen[file.hash] = true
	}
	if len(missing) == 0 {
		return nil
	}
	return o.fetchBlobs(ctx, missing)
}

func (o *objects) open(file entry, limit int64) (io.ReadCloser, int64, error) {
	return o.Stream(file.hash, plumbing.BlobObject, limit)
}

// diskTree is the folder of a configuration on disk.
type diskTree string

func (d diskTree) path(e entry) string { return filepath.Join(string(d), filepath.FromSlash(e.path)) }

func (d diskTree) list(folder entry) ([]object.TreeEntry, error) {
	info, err := os.Lstat(d.path(folder))
	if os.IsNotExist(err) {
		return nil, nil
	}
	if err == nil && !info.IsDir() && folder.path != "" {
		return nil, reject(folder.path, kindProblem(gitMode(info.Mode()))+", not a folder")
	}
	found, err := os.ReadDir(d.path(folder))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrStorage, err)
	}
	entries := make([]object.TreeEntry, len(found))
	for i, e := range found {
		entries[i] = object.TreeEntry{Name: e.Name(), Mode: gitMode(e.Type())}
	}
	return entries, nil
}

func (d diskTree) open(file entry, limit int64) (io.ReadCloser, int64, error) {
	info, err := os.Lstat(d.path(file))
	switch {
	case err != nil:
		return nil, 0, fmt.Errorf("%w: %w", ErrStorage, err)
	case !info.Mode().IsRegular():
		return nil, 0, reject(file.path, kindProblem(gitMode(info.Mode())))
	case info.Size() > limit:
		return nil, 0, repository.ErrTooLarge
	}
	content, err := os.Open(d.path(file))
	if err != nil {
		return nil, 0, fmt.Errorf("%w: %w", ErrStorage, err)
	}
	return content, info.Size(), nil
}

// specialFile is the mode of what Git cannot store.
const specialFile filemode.FileMode = 0o010000

func gitMode(mode fs.FileMode) filemode.FileMode {
	switch {
	case mode.IsDir():
		return filemode.Dir
	case mode.IsRegular():
		return filemode.Regular
	case mode&fs.ModeSymlink != 0:
		return filemode.Symlink
	}
	return specialFile
}
