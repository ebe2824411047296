package repository

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/format/packfile"
	"github.com/go-git/go-git/v5/storage/memory"
)

const (
	// largeBlob is the size from which an old version of a file is worth the rewriting of its pack.
	largeBlob = 256 << 10
	// A pack is rewritten in memory and without deltas. So it is left alone if it has more than maxPrunedObjects, or if
	// more than maxKeptBytes of it would stay.
	maxPrunedObjects = 5_000
	maxKeptBytes     = 8 << 20
)

// Prune rewrites each pack whose large files are all obsolete, without them. A server sends a changed file whole, so a
// mirror would otherwise grow by its size with every commit. Afterwards the objects must be opened again.
func (o *Objects) Prune(ctx context.Context, needed func(plumbing.Hash) bool, limits PackLimits) error {
	for _, folder := range o.folders {
		if err := folder.loadPacks(); err != nil {
			return err
		}
		for _, pack := range folder.packs {
			kept, obsolete, err := pack.survivors(needed)
			if err == nil && obsolete {
				err = o.rewrite(ctx, pack, kept, limits)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// survivors returns the objects that a pack has to keep. obsolete is false if the pack should stay as it is.
func (p *storedPack) survivors(needed func(plumbing.Hash) bool) (kept []packedObject, obsolete bool, err error) {
	info, err := os.Stat(p.path)
	count := p.index.fanout[255]
	if err != nil || info.Size() < largeBlob || count > maxPrunedObjects {
		return nil, false, err
	}
	if err := p.open(); err != nil {
		return nil, false, err
	}
	left := min(maxKeptBytes, info.Size())
	for i := range count {
		name, offset, err := p.index.entry(i)
		if err != nil {
			return nil, false, err
		}
		_, root, size, err := p.describe(offset)
		switch {
		case err != nil:
			return nil, false, err
		case root.Type != plumbing.BlobObject || size < largeBlob:
			left -= size
			if left < 0 {
				return nil, false, nil
			}
			kept = append(kept, packedObject{name: name, location: packKindAndOffset(root.Type, offset)})
		case needed(name):
			return nil, false, nil
		}
	}
	return kept, len(kept) < int(count), nil
}

// rewrite replaces a pack by one with some of its objects. The new one is complete before the old one goes.
func (o *Objects) rewrite(ctx context.Context, old *storedPack, kept []packedObject, limits PackLimits) error {
	store := memory.NewStorage()
	var names []plumbing.Hash
	for _, k := range kept {
		content, err := o.Read(k.name, k.location.kind(), maxKeptBytes)
		if err != nil {
			return err
		}
		object := &plumbing.MemoryObject{}
		object.SetType(k.location.kind())
		_, _ = object.Write(content) // never fails
		if _, err := store.SetEncodedObject(object); err != nil {
			return err
		}
		names = append(names, k.name)
	}
	if len(names) > 0 {
		var pack bytes.Buffer
		if _, err := packfile.NewEncoder(&pack, store, false).Encode(names, 0); err != nil {
			return err
		}
		if err := writePack(ctx, filepath.Dir(old.path), &pack, limits); err != nil {
			return err
		}
	}
	return errors.Join(os.Remove(strings.TrimSuffix(old.path, ".pack")+".idx"), os.Remove(old.path))
}
