// Package durable replaces files so that after a crash a file has either its complete old or its complete new content.
package durable

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
)

// Write replaces the file at path. fill writes a new file beside it, with mode 0600. When the new file is on disk,
// Write renames it. If anything fails, path is unchanged and the new file is removed. Write does not repeat a failed
// fsync, because the system may have dropped the data.
func Write(path string, fill func(File) error) error { return Files{Disk{}}.Write(path, fill) }

// WriteFile is like Write, for a content that is already in memory.
func WriteFile(path string, content []byte) error { return Files{Disk{}}.WriteFile(path, content) }

// SyncDirectory waits until the names in a directory are on disk. Call it after creating, renaming or removing files
// there.
func SyncDirectory(path string) error { return Files{Disk{}}.SyncDirectory(path) }

// RemoveIfPresent deletes a file, and syncs its directory. It succeeds if the file does not exist.
func RemoveIfPresent(path string) error {
	err := os.Remove(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return SyncDirectory(filepath.Dir(path))
}

// OutOfDescriptors reports whether err means that the process or the system has reached its limit of open files. Such an
// error is temporary, and does not indicate a disk failure.
func OutOfDescriptors(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE)
}

// Files has the functions of this package for any file system.
type Files struct{ FS }

// Write does the same as the function Write.
func (f Files) Write(path string, fill func(File) error) error {
	err := f.put(path, func(file File) error {
		if err := fill(file); err != nil {
			return err
		}
		return file.Sync()
	})
	if err != nil {
		return err
	}
	return f.SyncDirectory(filepath.Dir(path))
}

// WriteFile does the same as the function WriteFile.
func (f Files) WriteFile(path string, content []byte) error {
	return f.Write(path, func(file File) error {
		_, err := file.Write(content)
		return err
	})
}

// Replace is like WriteFile, but does not wait for the disk. Readers see either the old or the new content, and a crash
// may lose the new one. Use it for files that the program writes again when it starts.
func (f Files) Replace(path string, content []byte) error {
	return f.put(path, func(file File) error {
		_, err := file.Write(content)
		return err
	})
}

// ReadFile reads the whole file.
func (f Files) ReadFile(path string) ([]byte, error) {
	file, err := f.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(file)
	return content, errors.Join(err, file.Close())
}

func (f Files) put(path string, fill func(File) error) error {
	name, file, err := f.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*.new")
	if err != nil {
		return err
	}
	err = fill(file)
	if err = errors.Join(err, file.Close()); err == nil {
		err = f.Rename(name, path)
	}
	if err != nil {
		return errors.Join(err, f.Remove(name))
	}
	return nil
}

// TargetOf returns the name that an unfinished file of Write was to get. ok is false for any other name.
func TargetOf(name string) (target string, ok bool) {
	name, hidden := strings.CutPrefix(name, ".")
	name, unfinished := strings.CutSuffix(name, ".new")
	return strings.TrimSuffix(name, filepath.Ext(name)), hidden && unfinished
}

// RecreateDirectory creates a directory again that was deleted while the process runs, and waits until its name is on disk. It
// fails if the parent is gone too, because a node whose whole data directory is lost must not carry on as if it had one.
func (f Files) RecreateDirectory(directory string) error {
	parent := filepath.Dir(filepath.Clean(directory))
	if _, err := f.ReadDir(parent); err != nil {
		return err
	}
	if err := f.MkdirAll(directory, 0o700); err != nil {
		return err
	}
	return f.SyncDirectory(parent)
}

// SyncDirectory does the same as the function SyncDirectory.
func (f Files) SyncDirectory(path string) error {
	if runtime.GOOS == "windows" { // it cannot flush a directory; NTFS journals renames
		return nil
	}
	directory, err := f.OpenFile(path, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(directory.Sync(), directory.Close())
}
