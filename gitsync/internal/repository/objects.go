package repository

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

const (
	maxAlternates = 16
	// maxRecentBytes bounds the folders and commits that are remembered.
	maxRecentBytes = 32 << 20
)

// ErrTooLarge means that an object is larger than the reader allows.
var ErrTooLarge = errors.New("object too large")

// Objects reads the objects of a repository, and trusts none of them. It checks the size before it reads the content, and
// compares the hash of the content with the name of the object.
type Objects struct {
	folders []*objectFolder
	// remembered are folders and commits that were read, of recentBytes in all.
	remembered  map[plumbing.Hash]recentObject
	recentBytes int64
	// Shallow are the commits whose parents were cut off when the repository was cloned.
	Shallow map[string]bool
}

type recentObject struct {
	kind    plumbing.ObjectType
	content []byte
}

// Open opens the object store of a repository and those that it borrows from. folderForScratch is where large contents
// are unpacked to for a moment; "" means the system's folder for temporary files.
func Open(l Layout, folderForScratch string, progress Progress) (*Objects, error) {
	o := &Objects{
		remembered: map[plumbing.Hash]recentObject{}, Shallow: map[string]bool{},
	}
	room := &scratch{dir: folderForScratch, progress: progress}
	pending := []string{filepath.Join(l.Common, "objects")}
	seen := map[string]bool{}
	for len(pending) > 0 {
		folder := pending[0]
		pending = pending[1:]
		if seen[folder] || !IsDir(folder) {
			continue
		}
		seen[folder] = true
		if len(seen) > maxAlternates || filepath.Base(folder) != "objects" {
			o.Close()
			return nil, fmt.Errorf("%w: it borrows objects from %s", failure.ErrUnsupported, folder)
		}
		o.folders = append(o.folders, newObjectFolder(folder, room))
		borrowed, err := alternates(folder)
		if err != nil {
			o.Close()
			return nil, err
		}
		pending = append(pending, borrowed...)
	}
	text, err := ReadSmall(filepath.Join(l.Common, "shallow"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		o.Close()
		return nil, fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	for sha := range strings.FieldsSeq(text) {
		o.Shallow[sha] = true
	}
	return o, nil
}

// alternates lists the object folders that another one borrows from.
func alternates(folder string) ([]string, error) {
	text, err := ReadSmall(filepath.Join(folder, "info", "alternates"))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrUnavailable, err)
	}
	var found []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "#") {
			found = append(found, resolvePath(folder, line))
		}
	}
	return found, nil
}

// Close closes the packs.
func (o *Objects) Close() {
	for _, folder := range o.folders {
		folder.close()
	}
}

// Pin opens all packs, also those that were stored since the last call. They stay readable if they are deleted afterwards.
// A pack that cannot be opened fails when it is read.
func (o *Objects) Pin() {
	for _, folder := range o.folders {
		folder.loaded = false
		_ = folder.loadPacks()
		for _, pack := range folder.packs {
			_ = pack.open()
		}
	}
}

// Empty reports whether there is no folder of objects at all.
func (o *Objects) Empty() bool { return len(o.folders) == 0 }

// Has reports whether an object can be found; it does not read it.
func (o *Objects) Has(sha string) bool {
	_, _, err := o.find(plumbing.NewHash(sha))
	return err == nil
}

// find returns the store that holds an object, and where it is in it.
func (o *Objects) find(hash plumbing.Hash) (*objectFolder, objectLocation, error) {
	for _, folder := range o.folders {
		at, err := folder.locate(hash)
		if err == nil {
			return folder, at, nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return nil, objectLocation{}, storeError(hash, err)
		}
	}
	return nil, objectLocation{}, fmt.Errorf("%w: %s", failure.ErrMissingObject, hash)
}

// Read returns an object's content, which must not be changed. It fails with ErrTooLarge before reading if the object
// is larger than limit bytes.
func (o *Objects) Read(hash plumbing.Hash, kind plumbing.ObjectType, limit int64) ([]byte, error) {
	found, known := o.remembered[hash]
	if !known {
		content, size, err := o.Stream(hash, kind, limit)
		if err != nil {
			return nil, err
		}
		defer content.Close()
		found.kind = kind
		found.content, err = ReadAll(content, size)
		if err != nil {
			return nil, err
		}
		o.remember(hash, found)
	}
	if found.kind != kind {
		return nil, fmt.Errorf("%w: %s is a %s instead of a %s", failure.ErrDamaged, hash, found.kind, kind)
	}
	if size := int64(len(found.content)); size > limit {
		return nil, fmt.Errorf("%w: %d bytes of at most %d", ErrTooLarge, size, limit)
	}
	return found.content, nil
}

// remember keeps folders and commits, which are read again for each environment.
func (o *Objects) remember(hash plumbing.Hash, object recentObject) {
	if object.kind == plumbing.BlobObject {
		return
	}
	size := int64(len(object.content))
	if o.recentBytes+size > maxRecentBytes {
		clear(o.remembered)
		o.recentBytes = 0
	}
	o.remembered[hash] = object
	o.recentBytes += size
}
