package repository

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/format/packfile"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

// objectFolder is one objects folder: packs, and objects that are files of their own.
type objectFolder struct {
	dir     string
	packs   []*storedPack
	loaded  bool
	scratch *scratch
	buffer  []byte
	bases   baseCache
}

// storedPack is a pack with its index; the pack is opened when something of it is read.
type storedPack struct {
	path    string
	index   *packIndex
	file    *os.File
	scanner *packfile.Scanner
}

// objectLocation is the location of an object: in a pack, or in a file of its own.
type objectLocation struct {
	pack   *storedPack
	offset int64
	file   string
}

func newObjectFolder(dir string, room *scratch) *objectFolder {
	return &objectFolder{dir: dir, scratch: room, buffer: make([]byte, 32<<10)}
}

func (s *objectFolder) close() {
	for _, p := range s.packs {
		p.index.close()
		if p.file != nil {
			_ = p.file.Close() // nothing was written
		}
	}
}

// locate finds an object; it fails with fs.ErrNotExist if it is not here.
func (s *objectFolder) locate(hash plumbing.Hash) (objectLocation, error) {
	if err := s.loadPacks(); err != nil {
		return objectLocation{}, err
	}
	for _, p := range s.packs {
		offset, ok, err := p.index.find(hash)
		if err != nil {
			return objectLocation{}, err
		}
		if ok {
			return objectLocation{pack: p, offset: offset}, nil
		}
	}
	name := hash.String()
	file := filepath.Join(s.dir, name[:2], name[2:])
	if _, err := os.Lstat(file); err != nil {
		return objectLocation{}, err
	}
	return objectLocation{file: file}, nil
}

// loadPacks opens the packs' indexes, once.
func (s *objectFolder) loadPacks() error {
	if s.loaded {
		return nil
	}
	names, err := fs.Glob(os.DirFS(s.dir), "pack/pack-*.idx") // the folder's own path may contain brackets
	if err != nil {
		return err
	}
	for _, name := range names {
		name = filepath.Join(s.dir, name)
		if slices.ContainsFunc(s.packs, func(p *storedPack) bool { return p.index.file.Name() == name }) {
			continue
		}
		index, err := openIndex(name)
		if err != nil {
			return fmt.Errorf("%s: %w", filepath.Base(name), err)
		}
		s.packs = append(s.packs, &storedPack{path: strings.TrimSuffix(name, ".idx") + ".pack", index: index})
	}
	s.loaded = true
	return nil
}

// open opens the pack's file.
func (p *storedPack) open() error {
	if p.file != nil {
		return nil
	}
	file, err := os.Open(p.path)
	if err != nil {
		return err
	}
	p.file = file
	p.scanner = packfile.NewScanner(file)
	return nil
}

// open opens an object of at most limit bytes, or returns ErrTooLarge before it is unpacked.
func (s *objectFolder) open(at objectLocation, limit int64) (stream, error) {
	if at.pack == nil {
		return openLoose(at.file, limit)
	}
	if err := at.pack.open(); err != nil {
		return stream{}, err
	}
	return s.openPacked(at.pack, at.offset, limit)
}

// storeError tells a store that cannot be read at all from one whose content is wrong.
func storeError(hash plumbing.Hash, err error) error {
	_, isSystem := errors.AsType[*os.PathError](err)
	switch {
	case errors.Is(err, ErrTooLarge), failure.Known(err):
		return err
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("%w: %s", failure.ErrMissingObject, hash)
	case isSystem:
		return fmt.Errorf("%w: %w", failure.ErrStorage, err)
	}
	return fmt.Errorf("%w: %s: %w", failure.ErrDamaged, hash, err)
}
