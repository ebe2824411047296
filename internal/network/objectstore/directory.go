package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// ErrNotRegular means that a name belongs to a device, a pipe, a link or a directory. Replacing one would destroy it, and
// opening one can block.
var ErrNotRegular = errors.New("not a regular file")

// Directory is the path of a directory. Its methods cannot be cancelled, and block while a network share hangs.
type Directory string

// Path returns the path of a file, or that of the directory for "".
func (d Directory) Path(name string) string { return filepath.Join(string(d), name) }

// List returns the regular files. A directory that does not exist has none.
func (d Directory) List(context.Context) ([]Object, error) {
	entries, err := os.ReadDir(string(d))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var objects []Object
	for _, entry := range entries {
		if !entry.Type().IsRegular() {
			continue
		}
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) { // a job may move files elsewhere
			continue
		}
		if err != nil {
			return nil, err
		}
		objects = append(objects, Object{Name: entry.Name(), Size: info.Size(), Modified: info.ModTime()})
	}
	return objects, nil
}

// Open returns the content of a file. The error wraps fs.ErrNotExist if there is none, or ErrNotRegular.
func (d Directory) Open(_ context.Context, name string) (io.ReadCloser, error) {
	if err := d.checkRegular(name); err != nil {
		return nil, err
	}
	return os.Open(d.Path(name))
}

// Put creates or replaces a file, with mode 0600, unless write fails. The error may wrap ErrNotRegular.
func (d Directory) Put(_ context.Context, name string, write func(io.Writer) error) error {
	if err := d.checkRegular(name); err != nil {
		return err
	}
	return durable.Write(d.Path(name), func(file durable.File) error { return write(file) })
}

// checkRegular does not follow links, because /dev/stdout is one.
func (d Directory) checkRegular(name string) error {
	if info, err := os.Lstat(d.Path(name)); err == nil && !info.Mode().IsRegular() {
		return fmt.Errorf("%s is %w", d.Path(name), ErrNotRegular)
	}
	return nil
}

// Remove deletes a file. It succeeds if there is none.
func (d Directory) Remove(_ context.Context, name string) error {
	return durable.RemoveIfPresent(d.Path(name))
}

// RemoveUnfinished deletes what killed processes have written of the files whose names match. Nobody else may be writing one.
func (d Directory) RemoveUnfinished(_ context.Context, match func(name string) bool) error {
	entries, err := os.ReadDir(string(d))
	if err != nil {
		return err
	}
	var errs []error
	for _, entry := range entries {
		if name, unfinished := durable.TargetOf(entry.Name()); unfinished && match(name) {
			errs = append(errs, os.Remove(d.Path(entry.Name())))
		}
	}
	return errors.Join(errs...)
}
