package gitsync

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/text/unicode/norm"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/filemode"
	"github.com/go-git/go-git/v5/plumbing/object"

	"github.com/honua-io/honua-gitops/gitsync/internal/repository"
	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
)

// workTree is a configuration on disk as git would commit it, which is what a cluster will read. Files outside a sparse
// checkout come from the index, and line endings are converted as core.autocrlf and .gitattributes say. Without a
// repository or without git, it is just the files on disk.
type workTree struct {
	disk diskTree
	// git is empty if the folder is not in a repository.
	git localGit
	// maxBytes is the size of the largest file that anybody reads.
	maxBytes int64
	// skipped has, by folder, the entries that a sparse checkout leaves out. Their contents are in store.
	skipped map[string][]object.TreeEntry
	store   *objects
	// converted has the number of CRLF line endings in each file that git stores with LF.
	converted map[string]int64
	// ids has the contentID of each file on disk by its path, and identified has the file by that id.
	ids        map[string]string
	identified map[string]entry
	// decomposed has the path on disk of each entry that git commits under its composed name.
	decomposed map[string]string
	// autocrlf is nil until it has been read from git's configuration.
	autocrlf *bool
	// precomposes reports whether core.precomposeUnicode is set. It is nil outside a repository.
	precomposes func() bool
}

// openWorkTree opens the configuration in dir. The caller closes it.
func openWorkTree(ctx context.Context, dir string, limits Limits) (*workTree, error) {
	w := &workTree{
		disk: diskTree(dir), maxBytes: max(limits.MaxFileBytes, limits.MaxDataFileBytes),
		converted: map[string]int64{}, ids: map[string]string{}, identified: map[string]entry{},
	}
	root, _, err := Locate(dir)
	if err != nil {
		return w, nil //nolint:nilerr // plain folders are read too
	}
	w.git = localGit(dir)
	w.decomposed = map[string]string{}
	w.precomposes = sync.OnceValue(func() bool {
		setting, _ := w.git.run(ctx, "", "config", "--type=bool", "core.precomposeUnicode") // it fails if that is not set
		return strings.TrimSpace(setting) == "true"
	})
	layout, err := repository.FindObjects(root)
	if err != nil || !exists(filepath.Join(layout.Own, "info", "sparse-checkout")) {
		return w, nil //nolint:nilerr // only a sparse checkout needs the objects
	}
	index, err := w.git.run(ctx, "", "ls-files", "-z", "-t", "--stage")
	if err != nil {
		return w, ctx.Err()
	}
	w.skipped = skippedEntries(index)
	w.store, err = localGit(root).objects("")(ctx, nil)
	return w, err
}

func (w *workTree) close() {
	if w.store != nil {
		w.store.Close()
	}
}

// skippedEntries parses the output of git ls-files -z -t --stage, and returns the entries with the skip-worktree bit and
// their parents, by folder.
func skippedEntries(index string) map[string][]object.TreeEntry {
	folders := map[string][]object.TreeEntry{}
	for record := range strings.SplitSeq(index, "\x00") {
		info, name, _ := strings.Cut(record, "\t")
		fields := strings.Fields(info) // tag, mode, object name, stage
		if len(fields) != 4 || fields[0] != "S" || !untrusted.IsObjectName(fields[2]) {
			continue
		}
		mode, _ := filemode.New(fields[1]) // an unknown mode is refused by the listing
		child := object.TreeEntry{Mode: mode, Hash: plumbing.NewHash(fields[2])}
		for known := false; !known && name != ""; {
			name, child.Name = path.Split(name)
			name = strings.TrimSuffix(name, "/")
			_, known = folders[name]
			folders[name] = append(folders[name], child)
			child = object.TreeEntry{Mode: filemode.Dir}
		}
	}
	return folders
}

func (w *workTree) list(folder entry) ([]object.TreeEntry, error) {
	entries, err := w.disk.list(w.onDisk(folder))
	w.compose(folder, entries)
	if err != nil || len(w.skipped[folder.path]) == 0 {
		return entries, err
	}
	entries = append(entries, w.skipped[folder.path]...)
	slices.SortStableFunc(entries, func(a, b object.TreeEntry) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(entries, func(a, b object.TreeEntry) bool { return a.Name == b.Name }), nil // the disk wins
}

// compose gives entries the names under which Git for macOS commits them. The Finder stores accents decomposed.
func (w *workTree) compose(folder entry, entries []object.TreeEntry) {
	if w.precomposes == nil {
		return
	}
	parent, renamed := w.decomposed[folder.path]
	for i, e := range entries {
		if renamed || (!norm.NFC.IsNormalString(e.Name) && w.precomposes()) {
			entries[i].Name = norm.NFC.String(e.Name)
			w.decomposed[path.Join(folder.path, entries[i].Name)] = path.Join(cmp.Or(parent, folder.path), e.Name)
		}
	}
}

func (w *workTree) onDisk(e entry) entry {
	e.path = cmp.Or(w.decomposed[e.path], e.path)
	return e
}

// contentID identifies a file on disk by its path, size and modification time, as git's index does.
func (w *workTree) contentID(file entry) string {
	if !file.hash.IsZero() {
		return file.id()
	}
	if id, known := w.ids[file.path]; known {
		return id
	}
	info, err := os.Lstat(w.disk.path(w.onDisk(file)))
	if err != nil {
		return "" // opening it reports the error
	}
	id := fmt.Sprintf("%q %d %d", file.path, info.Size(), info.ModTime().UnixNano())
	w.ids[file.path] = id
	w.identified[id] = file
	return id
}

// verbatimPath returns the path on disk of a fetched file with a contentID, if git would commit its bytes as they are.
func (w *workTree) verbatimPath(id string) (name string, ok bool) {
	file, onDisk := w.identified[id]
	return w.disk.path(w.onDisk(file)), onDisk && w.converted[file.path] == 0
}

func (w *workTree) fetch(ctx context.Context, files []entry) error {
	var inIndex []entry
	var onDisk []string
	for _, file := range files {
		if file.hash.IsZero() {
			onDisk = append(onDisk, file.path)
		} else {
			inIndex = append(inIndex, file)
		}
	}
	if len(inIndex) > 0 {
		if err := w.store.fetch(ctx, inIndex); err != nil {
			return err
		}
	}
	w.findConverted(ctx, onDisk)
	return ctx.Err()
}

func (w *workTree) open(file entry, limit int64) (io.ReadCloser, int64, error) {
	if !file.hash.IsZero() {
		return w.store.open(file, limit)
	}
	removed := w.converted[file.path]
	content, size, err := w.disk.open(w.onDisk(file), limit+removed)
	if err != nil || removed == 0 {
		return content, size, err
	}
	return newLFReader(content), size - removed, nil
}

// environments returns the folders below environments/, without common.
func (w *workTree) environments() ([]string, error) {
	entries, err := w.list(entry{path: environmentsFolder})
	names := []string{}
	for _, e := range entries {
		if e.Mode == filemode.Dir && e.Name != commonFolder {
			names = append(names, e.Name)
		}
	}
	return names, err
}

// hasFolder reports whether a folder is on disk or outside the sparse checkout.
func (w *workTree) hasFolder(name string) bool {
	return w.skipped[name] != nil || repository.IsDir(w.disk.path(entry{path: name}))
}

// policy finds the policy file. Its hash is zero if it is on disk.
func (w *workTree) policy() (hash plumbing.Hash, found bool, err error) {
	entries, err := w.list(entry{path: policyFolder})
	if err != nil {
		return hash, false, err
	}
	var names []string
	for _, e := range entries {
		if e.Name == policyFile {
			return e.Hash, true, nil
		}
		names = append(names, e.Name)
	}
	return hash, false, misnamedPolicy(slices.Values(names))
}
