// Package memdisk is a file system in memory that loses what was not synced when the power fails.
package memdisk

import (
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
)

// Disk outlasts the processes that mount it. It is not safe for concurrent use. Directories are never lost.
type Disk struct {
	directories map[string]bool
	// names is what processes see, and synced what the last sync of each directory saw.
	names, synced map[string]*inode
	temporaries   int
}

type inode struct{ data, synced []byte }

// New returns an empty disk.
func New() *Disk {
	return &Disk{directories: map[string]bool{}, names: map[string]*inode{}, synced: map[string]*inode{}}
}

// Paths returns the paths of all files, sorted.
func (d *Disk) Paths() []string { return slices.Sorted(maps.Keys(d.names)) }

// Content returns what a process would read.
func (d *Disk) Content(path string) (content string, exists bool) {
	if file := d.names[path]; file != nil {
		return string(file.data), true
	}
	return "", false
}

// Synced returns the content under a name as of the last syncs of the directory and the file.
func (d *Disk) Synced(path string) (content string, exists bool) {
	if file := d.synced[path]; file != nil {
		return string(file.synced), true
	}
	return "", false
}

// Used returns the size of all files, in bytes.
func (d *Disk) Used() (bytes int64) {
	for _, file := range d.names {
		bytes += int64(len(file.data))
	}
	return bytes
}

// Corrupt replaces the content of a file in place, as a failing disk does. It reports whether the file exists.
func (d *Disk) Corrupt(path, content string) bool {
	file := d.names[path]
	if file != nil {
		file.data = []byte(content)
		file.synced = []byte(content)
	}
	return file != nil
}

// LosePower keeps or undoes each change of a name that was not synced. Of the bytes that were not synced it keeps a
// prefix, which may be zeroed. Kill the mounts first.
func (d *Disk) LosePower(random *rand.Rand) {
	all := maps.Clone(d.synced)
	maps.Copy(all, d.names)
	survivors := map[string]*inode{}
	for _, path := range slices.Sorted(maps.Keys(all)) {
		file := d.names[path]
		if random.IntN(2) == 0 {
			file = d.synced[path]
		}
		if file != nil {
			survivors[path] = file.torn(random)
		}
	}
	d.names = survivors
	d.synced = maps.Clone(survivors)
}

func (n *inode) torn(random *rand.Rand) *inode {
	safe := min(len(n.synced), len(n.data))
	data := slices.Clone(n.data[:safe+random.IntN(len(n.data)-safe+1)])
	if random.IntN(2) == 0 {
		clear(data[safe:])
	}
	return &inode{data: data, synced: slices.Clone(data)}
}

func (d *Disk) syncDirectory(directory string) {
	maps.DeleteFunc(d.synced, func(path string, _ *inode) bool { return filepath.Dir(path) == directory })
	for path, file := range d.names {
		if filepath.Dir(path) == directory {
			d.synced[path] = file
		}
	}
}
