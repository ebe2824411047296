package gitsync

import (
	"context"
	"fmt"
	"path"
	"strings"

	"github.com/go-git/go-git/v5/plumbing/filemode"

	"github.com/honua-io/honua-gitops/internal/syntax/glob"
)

const (
	// maxSearched bounds the files and folders that are compared with the patterns of one environment.
	maxSearched = 1_000_000
	// MaxUnread bounds Result.Unread.
	MaxUnread = 1_000
)

// listing finds the files of an environment, and reads none of them.
type listing struct {
	tree   fileTree
	limits Limits
	files  []entry
	// unread are some files that a search passed by.
	unread                   []string
	count, folders, searched int
}

// environment lists the folder of an environment and the common one, and reports whether the first has no file.
func (l *listing) environment(ctx context.Context, parts roots, name string) (empty bool, err error) {
	if err := l.folder(ctx, entry{environmentsFolder + "/" + name, parts.environment}, 1); err != nil {
		return false, err
	}
	empty = len(l.files) == 0
	return empty, l.folder(ctx, entry{environmentsFolder + "/" + commonFolder, parts.common}, 1)
}

// folder lists everything below a folder.
func (l *listing) folder(ctx context.Context, folder entry, depth int) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	entries, err := l.tree.list(folder)
	if err != nil {
		return err
	}
	if depth > maxDepth {
		return reject(folder.path, fmt.Sprintf("is nested deeper than %d folders", maxDepth))
	}
	l.folders++
	if depth > 1 && l.folders > l.limits.MaxFiles { // empty folders take time as well
		return reject(folder.path, fmt.Sprintf("is one of more than %d folders (GitOps.Limits.MaxFiles)", l.limits.MaxFiles))
	}
	names := make(map[string]string, len(entries))
	for _, e := range entries {
		child := entry{joinPath(folder.path, e.Name), e.Hash}
		if err := checkName(names, child.path, e.Name); err != nil {
			return err
		}
		if e.Mode == filemode.Dir {
			err = l.folder(ctx, child, depth+1)
		} else {
			err = l.add(child, e.Mode)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l *listing) add(file entry, mode filemode.FileMode) error {
	if !isFile(mode) {
		return reject(file.path, kindProblem(mode))
	}
	l.count++
	if l.count > l.limits.MaxFiles {
		return reject(file.path, fmt.Sprintf("is one of more than %d files (GitOps.Limits.MaxFiles)", l.limits.MaxFiles))
	}
	l.files = append(l.files, file)
	return nil
}

// search lists the files outside the folders of environments that patterns match.
func (l *listing) search(ctx context.Context, root entry, patterns []string) error {
	patterns = outside(patterns)
	if len(patterns) == 0 {
		return nil
	}
	return l.searchIn(ctx, root, glob.NewSet(patterns...))
}

func (l *listing) searchIn(ctx context.Context, folder entry, wanted *glob.Set) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	entries, err := l.tree.list(folder)
	if err != nil {
		return err
	}
	l.searched += len(entries)
	if l.searched > maxSearched {
		return reject(folder.path, fmt.Sprintf("is searched after %d other files and folders; begin the patterns with the folder of their files", maxSearched))
	}
	seen := map[string]bool{}
	for _, e := range entries {
		child := entry{joinPath(folder.path, e.Name), e.Hash}
		isFolder := e.Mode == filemode.Dir
		switch {
		case isFolder && !enters(wanted, child.path):
			continue
		case !isFolder && !isFile(e.Mode) && wanted.Names(child.path):
			return reject(child.path, kindProblem(e.Mode)+", not a folder")
		case !isFolder && !wanted.Match(child.path):
			l.pass(child.path)
			continue
		case seen[e.Name]:
			return reject(child.path, "occurs twice")
		case dataNameProblem(child.path, e.Name) != "":
			return reject(child.path, dataNameProblem(child.path, e.Name))
		case isFolder:
			err = l.searchIn(ctx, child, wanted)
		default:
			err = l.add(child, e.Mode)
		}
		seen[e.Name] = true
		if err != nil {
			return err
		}
	}
	return nil
}

// pass records a file that is skipped.
func (l *listing) pass(name string) {
	if len(l.unread) < MaxUnread && dataNameProblem(name, path.Base(name)) == "" {
		l.unread = append(l.unread, name)
	}
}

// enters reports whether a search goes into a folder. The folders of environments are listed whole or not at all.
func enters(wanted *glob.Set, folder string) bool {
	return path.Dir(folder) != environmentsFolder && wanted.Enters(folder)
}

// outside returns the patterns that can match files outside the folders of environments.
func outside(patterns []string) (found []string) {
	for _, pattern := range patterns {
		inEnvironment := inEnvironments(pattern) && !strings.HasPrefix(pattern, environmentsFolder+"/**/")
		if pattern != "" && !inEnvironment {
			found = append(found, pattern)
		}
	}
	return found
}
