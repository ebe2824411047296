package repository

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

// Layout has the paths of the parts of a local repository.
type Layout struct {
	// Common holds objects and branches.
	Common string
	// Own holds HEAD: the same, except in a linked worktree.
	Own string
}

// Find finds the repository in dir: a bare one, one with a .git folder, or a worktree
// or submodule whose .git is a file. It fails with ErrUnavailable if there is none, and with
// ErrUnsupported if its format is not the one that is read here.
func Find(dir string) (Layout, error) {
	found, err := FindObjects(dir)
	if err != nil {
		return Layout{}, err
	}
	if strings.EqualFold(found.Config("extensions", "objectformat"), "sha256") {
		return Layout{}, failure.ErrSHA256
	}
	return found, nil
}

// HasReftable reports whether the refs are in a reftable, which Layout cannot read.
func (l Layout) HasReftable() bool { return IsDir(filepath.Join(l.Common, "reftable")) }

// Config returns a value from the repository's own configuration file, or "". section is the text between the brackets.
func (l Layout) Config(section, key string) string {
	text, _ := ReadSmall(filepath.Join(l.Common, "config")) // the file is optional
	inside := false
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "[") {
			inside = strings.EqualFold(strings.Join(strings.Fields(line), " "), "["+section+"]")
			continue
		}
		name, value, ok := strings.Cut(line, "=")
		if inside && ok && strings.EqualFold(strings.TrimSpace(name), key) {
			return strings.Trim(strings.TrimSpace(value), `"`)
		}
	}
	return ""
}

// FindObjects is like Find, but accepts any format.
func FindObjects(dir string) (Layout, error) {
	own, err := gitFolder(dir)
	if err != nil {
		return Layout{}, err
	}
	found := Layout{Common: own, Own: own}
	if text, err := ReadSmall(filepath.Join(own, "commondir")); err == nil {
		found.Common = resolvePath(own, strings.TrimSpace(text))
	}
	if !IsDir(filepath.Join(found.Common, "objects")) {
		return Layout{}, fmt.Errorf("%w: %s is not a Git repository", failure.ErrUnavailable, dir)
	}
	return found, nil
}

func gitFolder(dir string) (string, error) {
	dotGit := filepath.Join(dir, ".git")
	info, err := os.Stat(dotGit)
	switch {
	case err == nil && info.IsDir():
		return dotGit, nil
	case err == nil:
		text, err := ReadSmall(dotGit)
		if err != nil {
			return "", fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
		}
		target, ok := strings.CutPrefix(strings.TrimSpace(text), "gitdir: ")
		if !ok {
			return "", fmt.Errorf("%w: %s does not name a repository", failure.ErrUnavailable, dotGit)
		}
		return resolvePath(dir, target), nil
	case !errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	case IsDir(dir):
		return dir, nil
	}
	return "", fmt.Errorf("%w: there is no folder %s", failure.ErrUnavailable, dir)
}

func resolvePath(from, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(from, path)
}

// IsDir reports whether a path leads to a folder.
func IsDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// smallFile bounds the files that name other files and refs.
const smallFile = 64 << 10

// ReadSmall reads the beginning of a file that names other files or refs.
func ReadSmall(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	data, err := io.ReadAll(io.LimitReader(file, smallFile))
	return string(data), err
}
