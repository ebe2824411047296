package sim

import (
	"bytes"
	"maps"
	"path/filepath"
	"slices"
	"strings"
)

// disk holds what a node keeps when its process ends, and is the file system
// that the node half works on. What was written but not synced survives the
// death of the process. It may be lost when the machine loses power: the content
// of files as well as the names in a directory.
type disk struct {
	n *node
	// names are the files by path; safe are those whose names are safely on
	// disk, because the directory was synced.
	names, safe map[string]*inode
	directories map[string]bool
	temps       int
	// stored is the index up to which the log is on this disk. snapshot is the
	// stored snapshot of the state, taken at snapshotIndex.
	stored        uint64
	snapshot      []byte
	snapshotIndex uint64
	// damaged are the data files that the simulation has ever damaged here.
	damaged []string
}

// inode is a file; safe is its content when it was last synced.
type inode struct{ data, safe []byte }

// Where the node half keeps its files.
const (
	dataFolder     = "/data"
	journalPath    = dataFolder + "/journal.jsonl"
	versionFolder  = dataFolder + "/bundles"
	stateFolder    = "/state"
	approvalFolder = "/approvals"
)

func newDisk(n *node) *disk {
	return &disk{n: n, names: map[string]*inode{}, safe: map[string]*inode{}, directories: map[string]bool{}}
}

// lose does to the disk what a loss of power does.
func (d *disk) lose() {
	w := d.n.w
	paths := map[string]bool{}
	for path := range d.names {
		paths[path] = true
	}
	for path := range d.safe {
		paths[path] = true
	}
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		file := d.names[path]
		if old := d.safe[path]; old != file && w.random.IntN(2) == 0 {
			file = old
		}
		if file == nil {
			delete(d.names, path)
			continue
		}
		d.names[path] = file
		if len(file.data) != len(file.safe) || (len(file.data) > 0 && &file.data[0] != &file.safe[0]) {
			file.data = w.torn(file)
		}
		file.safe = file.data[:len(file.data):len(file.data)]
	}
	d.safe = maps.Clone(d.names)
}

// torn returns what a loss of power leaves of a file that was not synced: its
// synced content and a part of what was appended since, sometimes followed by
// zeros.
func (w *world) torn(file *inode) []byte {
	if !bytes.HasPrefix(file.data, file.safe) {
		if w.random.IntN(2) == 0 {
			return file.safe
		}
		return file.data
	}
	w.count("torn tails")
	tail := file.data[len(file.safe):]
	kept := w.random.IntN(len(tail) + 1)
	left := append(file.safe[:len(file.safe):len(file.safe)], tail[:kept]...)
	if w.random.IntN(4) == 0 {
		left = append(left, make([]byte, w.random.IntN(len(tail)-kept+1))...)
	}
	return left
}

// journal returns the part of the journal that is safely on disk.
func (d *disk) journal() []byte {
	if file := d.safe[journalPath]; file != nil {
		return file.safe
	}
	return nil
}

// holds reports whether a version is safely on disk.
func (d *disk) holds(digest string) bool {
	file := d.safe[filepath.Join(versionFolder, digest+".bundle")]
	packed := d.n.w.library.packedVersions[digest]
	return file != nil && packed != nil && bytes.HasSuffix(file.safe, packed)
}

// kind names the kind of a file, for the counts and the trace.
func kind(path string) string {
	switch {
	case path == journalPath:
		return "the journal"
	case strings.HasPrefix(path, versionFolder):
		return "a bundle"
	case strings.HasPrefix(path, blobFolder):
		return "a data file"
	case path == dataFolder:
		return "the directory"
	default:
		return "a view"
	}
}
