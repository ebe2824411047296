package gitsync

import (
	"context"
	"maps"
	"slices"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/object"
)

// netChange is the difference between the deployed commit and a later one. Work that was reverted in between is no part of it.
type netChange struct {
	environment string
	data        *namedFiles
	// ends are the trees of the two commits, or nil if the deployed one is unknown.
	ends []plumbing.Hash
}

func newNetChange(store *objects, request Request, head commit, patterns []string) netChange {
	n := netChange{environment: request.Environment, data: newNamedFiles(store, patterns)}
	if request.Deployed == "" {
		return n
	}
	if deployed, err := store.commit(plumbing.NewHash(request.Deployed)); err == nil {
		n.ends = []plumbing.Hash{deployed.tree, head.tree}
	}
	return n
}

// includes reports whether a commit changes one of the environment's files that differ. It does if that cannot be found out.
func (n netChange) includes(ctx context.Context, sha string) bool {
	store := n.data.store
	c, err := store.commit(plumbing.NewHash(sha))
	if err != nil || n.ends == nil || len(c.parents) == 0 || len(c.parents) > maxMergedParents {
		return true
	}
	trees := []plumbing.Hash{c.tree}
	for _, hash := range c.parents {
		parent, err := store.commit(hash)
		if err != nil {
			return true
		}
		trees = append(trees, parent.tree)
	}
	trees = append(trees, n.ends...)
	areas := make([]map[string]object.TreeEntry, len(trees))
	for i, tree := range trees {
		areas[i], err = store.areas(tree)
		if err != nil {
			return true
		}
	}
	folders := &merge{store: store, left: maxMergedFolders}
	for _, name := range []string{policyFolder, environmentsFolder + "/" + commonFolder, environmentsFolder + "/" + n.environment} {
		if changesNetFile(folders, entriesOf(areas, name)) {
			return true
		}
	}
	return n.data.wanted != nil && n.data.compare(ctx, trees, len(c.parents), endsDiffer)
}

// changesNetFile compares an entry, or the files below it. versions has it in a commit, in its parents, and at the two ends.
func changesNetFile(m *merge, versions []object.TreeEntry) bool {
	if !endsDiffer(versions) || allSame(versions[0], versions[1:len(versions)-2]) {
		return false
	}
	var folders []map[string]object.TreeEntry
	for _, entry := range versions {
		names, isFolder := m.folder(entry)
		if !isFolder {
			return true
		}
		folders = append(folders, names)
	}
	return slices.ContainsFunc(slices.Sorted(maps.Keys(namesIn(folders))), func(name string) bool {
		return changesNetFile(m, entriesOf(folders, name))
	})
}

func endsDiffer(versions []object.TreeEntry) bool {
	return !same(versions[len(versions)-2], versions[len(versions)-1])
}
