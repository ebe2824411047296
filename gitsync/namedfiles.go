package gitsync

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/honua-io/honua-gitops/internal/syntax/glob"
)

// namedFiles follows through the history the data files that lie outside the folders of environments.
type namedFiles struct {
	store *objects
	// wanted is nil if the configuration names no such file.
	wanted *glob.Set
	// folders and commits are how many may still be read: for one commit, and for all merges.
	folders, commits int
}

func newNamedFiles(store *objects, patterns []string) *namedFiles {
	n := &namedFiles{store: store, commits: maxMergeHistory}
	patterns = outside(patterns)
	if len(patterns) > 0 {
		n.wanted = glob.NewSet(patterns...)
	}
	return n
}

// changedBy reports whether a commit changes one of the files. A merge does unless it takes the file from the only
// side that changed it. So does a commit that cannot be compared, because nobody knows what it changes.
func (n *namedFiles) changedBy(ctx context.Context, c commit) bool {
	if n.wanted == nil {
		return false
	}
	trees := []plumbing.Hash{c.tree}
	for _, hash := range c.parents {
		parent, err := n.store.commit(hash)
		if err != nil || len(c.parents) > maxMergedParents {
			return true
		}
		trees = append(trees, parent.tree)
	}
	if len(c.parents) == 0 {
		trees = append(trees, plumbing.ZeroHash)
	}
	sides := len(trees) - 1
	changed := n.compare(ctx, trees, sides, func([]object.TreeEntry) bool { return true })
	if !changed || sides == 1 {
		return changed
	}
	m, err := n.store.merge(ctx, c.parents, &n.commits)
	return err != nil || n.compare(ctx, append(trees, m.trees...), sides, func(file []object.TreeEntry) bool {
		return !m.oneSided(ctx, file[0], file[1:1+sides], file[1+sides:])
	})
}

// compare reports whether a file that differs between the first tree and one of the next sides counts as changed.
// counts gets its entry in each of the trees.
func (n *namedFiles) compare(ctx context.Context, trees []plumbing.Hash, sides int, counts func([]object.TreeEntry) bool) bool {
	roots := make([]object.TreeEntry, len(trees))
	for i, tree := range trees {
		root, err := n.store.root(tree)
		if err != nil {
			return true
		}
		roots[i] = object.TreeEntry{Mode: filemode.Dir, Hash: root}
	}
	n.folders = maxMergedFolders
	changed, err := n.compareFolder(ctx, "", roots, sides, counts)
	return changed || err != nil
}

var errTooManyFolders = errors.New("a commit changes more folders than are compared")

func (n *namedFiles) compareFolder(ctx context.Context, path string, versions []object.TreeEntry, sides int, counts func([]object.TreeEntry) bool) (changed bool, err error) {
	n.folders--
	if n.folders < 0 || len(path) > maxPathBytes {
		return false, errTooManyFolders
	}
	folders := make([]named, len(versions))
	for i, version := range versions {
		if version.Mode == filemode.Dir {
			folders[i], err = n.store.names(version.Hash, path)
			if err != nil {
				return false, err
			}
		}
	}
	entries := make([]object.TreeEntry, len(folders))
	for i, folder := range folders[:1+sides] {
		for name := range folder {
			for k := range folders {
				entries[k] = folders[k][name].TreeEntry
			}
			compared := slices.ContainsFunc(entries[:i], func(e object.TreeEntry) bool { return e.Name != "" })
			if compared || allSame(entries[0], entries[1:1+sides]) {
				continue
			}
			child := joinPath(path, name)
			if slices.ContainsFunc(entries, func(e object.TreeEntry) bool { return isFile(e.Mode) }) && n.wanted.Match(child) && counts(entries) {
				return true, nil
			}
			if slices.ContainsFunc(entries, func(e object.TreeEntry) bool { return e.Mode == filemode.Dir }) && enters(n.wanted, child) {
				if changed, err := n.compareFolder(ctx, child, entries, sides, counts); changed || err != nil {
					return changed, err
				}
			}
		}
	}
	return false, ctx.Err()
}

func (r Request) deployedPatterns() []string { return strings.Split(r.DeployedData, "\n") }

// isDeployed reports whether there are patterns, and the deployed commit has the same ones.
func (r Request) isDeployed(patterns []string) bool {
	for deployed := range strings.SplitSeq(r.DeployedData, "\n") {
		if len(patterns) == 0 || patterns[0] != deployed {
			return false
		}
		patterns = patterns[1:]
	}
	return len(patterns) == 0
}

// changedElsewhere counts the data files outside the folders of environments that the commit changes, names for the
// first time, or names no longer.
func (c *collector) changedElsewhere(ctx context.Context, deployed plumbing.Hash) (int, error) {
	old := listing{tree: c.tree, limits: c.limits}
	if err := old.search(ctx, entry{hash: deployed}, c.task.deployedPatterns()); err != nil && KindOf(err) != Content {
		return 0, err
	}
	changed := map[string]plumbing.Hash{}
	for _, file := range slices.Concat(old.files, c.elsewhere) {
		if changed[file.path] == file.hash {
			delete(changed, file.path)
		} else {
			changed[file.path] = file.hash
		}
	}
	return len(changed), nil
}
