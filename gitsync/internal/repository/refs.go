package repository

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
)

const maxSymbolicRefs = 5

// Branch returns the commit that a branch points to. It fails with ErrBranchNotFound or ErrEmptyRepository if there is none.
func (l Layout) Branch(branch string) (string, error) {
	commit, err := l.Ref("refs/heads/" + branch)
	if err != nil || commit != "" {
		return commit, err
	}
	found, err := l.refs("refs/heads/")
	if err != nil {
		return "", err
	}
	return "", MissingBranch(found)
}

// MissingBranch returns the error for a branch that is not among those of a repository.
func MissingBranch(branches map[string]string) error {
	others := slices.Sorted(maps.Keys(branches))
	if len(others) == 0 {
		return failure.ErrEmptyRepository
	}
	return failure.NoBranch(others[:min(len(others), maxNamed)], len(others))
}

// maxNamed is how many branches an error names.
const maxNamed = 5

// Ref returns what a ref points to, "" if it does not exist. Packing copies a ref from its own file into the list of
// packed refs, and then deletes the file. Therefore the file is read first, then the list, and then the file again, in
// case it was written in between.
func (l Layout) Ref(name string) (string, error) {
	for range maxSymbolicRefs {
		text, err := l.looseRef(name)
		if err == nil && text == "" {
			text, err = l.packedRef(name)
			if err == nil && text == "" {
				text, err = l.looseRef(name)
			}
		}
		if err != nil || text == "" {
			return "", err
		}
		target, symbolic := strings.CutPrefix(text, "ref: ")
		if !symbolic {
			if !untrusted.IsObjectName(text) {
				return "", fmt.Errorf("%w: ref %s holds %q", failure.ErrGarbage, untrusted.Printable(name), untrusted.Printable(text))
			}
			return text, nil
		}
		name = strings.TrimSpace(target)
		if !plainRef(name) {
			return "", fmt.Errorf("%w: a symbolic ref points to %q", failure.ErrGarbage, untrusted.Printable(name))
		}
	}
	return "", fmt.Errorf("%w: ref %s points in a circle", failure.ErrGarbage, untrusted.Printable(name))
}

// plainRef keeps a symbolic ref from leading out of the repository.
func plainRef(name string) bool {
	return strings.HasPrefix(name, "refs/") && filepath.IsLocal(name)
}

func (l Layout) looseRef(name string) (string, error) {
	text, err := ReadSmall(filepath.Join(l.Common, filepath.FromSlash(name)))
	switch {
	case err == nil && strings.TrimSpace(text) == "":
		return "", fmt.Errorf("%w: ref %s is an empty file", failure.ErrGarbage, untrusted.Printable(name))
	case err == nil:
		return strings.TrimSpace(text), nil
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.EISDIR), errors.Is(err, syscall.ENOTDIR):
		return "", nil
	}
	return "", fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
}

func (l Layout) packedRef(name string) (string, error) {
	file, err := os.Open(filepath.Join(l.Common, "packed-refs"))
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	defer func() { _ = file.Close() }()
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		sha, ref, ok := strings.Cut(lines.Text(), " ")
		if ok && ref == name {
			return sha, nil
		}
	}
	if err := lines.Err(); err != nil {
		return "", fmt.Errorf("%w: packed-refs: %w", failure.ErrGarbage, err)
	}
	return "", nil
}

// Tags returns what each tag points to, by its name.
func (l Layout) Tags() (map[string]string, error) {
	tags, err := l.refs("refs/tags/")
	if err != nil {
		return nil, err
	}
	for name, target := range tags {
		if target == "" {
			tags[name], err = l.Ref("refs/tags/" + name)
			if err != nil {
				return nil, err
			}
		}
	}
	return tags, nil
}

// refs lists the refs in a folder by their short names: the packed ones with their targets, the others with "".
func (l Layout) refs(prefix string) (map[string]string, error) {
	found := map[string]string{}
	folder := filepath.Join(l.Common, filepath.FromSlash(prefix))
	err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && !strings.HasSuffix(path, ".lock") {
			if name, err := filepath.Rel(folder, path); err == nil {
				found[filepath.ToSlash(name)] = ""
			}
		}
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	file, err := os.Open(filepath.Join(l.Common, "packed-refs"))
	if errors.Is(err, fs.ErrNotExist) {
		return found, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	defer func() { _ = file.Close() }()
	lines := bufio.NewScanner(file)
	for lines.Scan() {
		target, ref, _ := strings.Cut(lines.Text(), " ")
		name, is := strings.CutPrefix(ref, prefix)
		if _, loose := found[name]; is && !loose {
			found[name] = target
		}
	}
	return found, lines.Err()
}

// SetBranch writes a branch's ref, for the next fetch and for operators who inspect the mirror.
func SetBranch(path, branch, commit string) error {
	file := filepath.Join(path, "refs", "heads", filepath.FromSlash(branch))
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrStorage, err)
	}
	if err := os.WriteFile(file+".lock", []byte(commit+"\n"), 0o600); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrStorage, err)
	}
	if err := os.Rename(file+".lock", file); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrStorage, err)
	}
	return nil
}
