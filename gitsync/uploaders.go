package gitsync

import (
	"context"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/honua-io/honua-gitops/internal/syntax/glob"
)

// maxUploaderSteps bounds the comparisons of paths with which the last changes of data files are looked for.
const maxUploaderSteps = 20_000_000

// newlyNamed returns the paths of the data files that the deployed commit did not name, sorted.
func newlyNamed(files []File, deployed []string) (paths []string) {
	named := glob.NewSet(slices.DeleteFunc(deployed, func(pattern string) bool { return pattern == "" })...)
	for _, file := range files {
		if file.SHA256 != "" && !named.Match(file.Path) {
			paths = append(paths, file.Path)
		}
	}
	slices.Sort(paths)
	return paths
}

// newlyNamed returns the collected data files that the deployed commit did not reference.
func (c *collector) newlyNamed() []string {
	if c.reused {
		return c.task.Previous.NewlyNamed
	}
	if c.sameData {
		return nil
	}
	return newlyNamed(c.read, c.task.deployedPatterns())
}

// addUploaders adds the authors of the last changes to some files, however long before the deployed commit that was.
// Otherwise it would depend on the time of a poll whether they count as contributors to the files' first publication.
// Like git log, it follows the first parent that has the same file. If the history ends too early, the contributions are
// unknown.
func (r *Result) addUploaders(ctx context.Context, store *objects, head commit, paths []string) error {
	type search struct {
		at    commit
		paths []string
	}
	steps := 0
	commits := 0
	for open := []search{{head, paths}}; len(open) > 0 && len(paths) > 0; {
		s := open[len(open)-1]
		open = open[:len(open)-1]
		steps += len(s.paths)
		commits++
		cutOff := store.Shallow[s.at.info.SHA] && len(s.at.parents) > 0
		if cutOff || steps > maxUploaderSteps || commits > maxHistory {
			r.ContributionsUnknown = true
			return nil
		}
		for _, hash := range s.at.parents {
			parent, err := store.commit(hash)
			if err != nil {
				return err
			}
			var same []string
			same, s.paths = store.partitionUnchanged(s.at, parent, s.paths)
			if len(same) > 0 {
				open = append(open, search{parent, same})
			}
		}
		if len(s.paths) > 0 {
			r.contribute(s.at.info.SHA, s.at.contributors())
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// partitionUnchanged splits sorted paths into those that a commit has in common with a parent, and the others. A path that
// cannot be compared counts as changed.
func (o *objects) partitionUnchanged(c, parent commit, paths []string) (unchanged, changed []string) {
	root, err := o.root(c.tree)
	earlier, earlierErr := o.root(parent.tree)
	if err != nil || earlierErr != nil {
		return nil, paths
	}
	var compare func(folder string, is, was object.TreeEntry, paths []string)
	compare = func(folder string, is, was object.TreeEntry, paths []string) {
		if same(is, was) {
			unchanged = append(unchanged, paths...)
			return
		}
		now := o.entriesOfFolder(is, folder)
		before := o.entriesOfFolder(was, folder)
		if now == nil || before == nil {
			changed = append(changed, paths...)
			return
		}
		for len(paths) > 0 {
			name, _, _ := strings.Cut(strings.TrimPrefix(paths[0][len(folder):], "/"), "/")
			child := joinPath(folder, name)
			count := 1
			for count < len(paths) && strings.HasPrefix(paths[count], child+"/") {
				count++
			}
			compare(child, now[name].TreeEntry, before[name].TreeEntry, paths[:count])
			paths = paths[count:]
		}
	}
	compare("", folderEntry(root), folderEntry(earlier), paths)
	return unchanged, changed
}

func folderEntry(hash plumbing.Hash) object.TreeEntry {
	return object.TreeEntry{Mode: filemode.Dir, Hash: hash}
}

// entriesOfFolder returns nil for a file, and for a folder that is missing or cannot be read.
func (o *objects) entriesOfFolder(entry object.TreeEntry, path string) named {
	if entry.Mode != filemode.Dir {
		return nil
	}
	entries, err := o.names(entry.Hash, path)
	if err != nil {
		return nil
	}
	return entries
}
