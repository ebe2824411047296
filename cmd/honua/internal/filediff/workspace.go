package filediff

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/gpkg"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/jsonfile"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/shapefile"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/xlsx"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// smallBytes is the size up to which a file's index stays in memory.
const smallBytes = 1 << 20

// errPointer says that Git LFS has not delivered a file.
var errPointer = errors.New("its content is in Git LFS, but not here; install Git LFS, and run `git lfs pull` and `git lfs fetch origin REVISION`")

// workspace has the copies and indexes of one pair.
type workspace struct {
	dir string
	// paths has the location of each content, by its hash.
	paths map[string]string
	// These fields cache what all tables of a file share, so that it is parsed once. outlines is keyed by the file's path on disk.
	packages  gpkg.Files
	archives  shapefile.Archives
	workbooks xlsx.Books
	outlines  map[string]*jsonfile.Outline

	// sources has the results of sourceOf.
	sources map[sourceKey]model.DataSource

	seed maphash.Seed
	// remainders holds the content that each import skipped, such as notes above a CSV header. It is keyed by
	// dataset.Spec.Key.
	remainders map[string]*remainder.Set
}

func newWorkspace(seed maphash.Seed) (*workspace, error) {
	dir, err := os.MkdirTemp("", "honua-diff-")
	return &workspace{
		dir: dir, paths: map[string]string{}, outlines: map[string]*jsonfile.Outline{},
		sources: map[sourceKey]model.DataSource{}, seed: seed, remainders: map[string]*remainder.Set{},
	}, err
}

func (w *workspace) close() {
	w.packages.Close()
	w.archives.Close()
	_ = os.RemoveAll(w.dir) // what is left is the system's to clean
}

// newCache returns a cache for the indexes of one table, from files of a total size. The caller closes it.
func (w *workspace) newCache(size int64) *dataset.Cache {
	config := dataset.Config{
		Locate:   func(file model.DataFile) string { return w.paths[file.SHA256] },
		Verified: true,
		Readers: map[string]reader.Func{
			fileformat.GeoPackage: w.packages.Read,
			fileformat.Shapefile:  w.archives.Read,
			fileformat.Excel:      w.workbooks.Read,
			fileformat.JSON:       w.readRecords,
		},
		NewRemainder: func(spec dataset.Spec) *remainder.Set {
			set := remainder.NewSet(w.seed)
			w.remainders[spec.Key()] = set
			return set
		},
	}
	if size > smallBytes {
		config.Directory = filepath.Join(w.dir, "index")
	}
	return dataset.NewCache(config)
}

type sourceKey struct {
	sourceType string
	options    model.FileOptions
}

// sourceOf caches layeredit.SourceOf, which takes longer than the import of a small file.
func (w *workspace) sourceOf(sourceType string, options model.FileOptions) (model.DataSource, error) {
	key := sourceKey{sourceType, options}
	if source, known := w.sources[key]; known {
		return source, nil
	}
	source, err := layeredit.SourceOf(sourceType, options)
	if err == nil {
		w.sources[key] = source
	}
	return source, err
}

func (w *workspace) readRecords(ctx context.Context, in reader.Input, out reader.Sink) error {
	if outline := w.outlines[in.DiskPath]; outline != nil {
		return outline.Read(ctx, in, out)
	}
	return jsonfile.ReadRecords(ctx, in, out)
}

// stage makes a version ready to be read.
func (w *workspace) stage(ctx context.Context, v version) (*staged, error) {
	s := &staged{workspace: w, rest: remainder.NewSet(w.seed)}
	for _, p := range v {
		file, err := w.add(ctx, p)
		if err != nil {
			return nil, err
		}
		s.files = append(s.files, file)
	}
	if len(s.files) == 0 {
		return s, nil
	}
	return s, s.withMain(func(file reader.File) error {
		s.sourceType, s.advice = reader.Identify(file)
		return nil
	})
}

// add hashes a file, and copies it unless it is on disk.
func (w *workspace) add(ctx context.Context, p part) (file model.DataFile, err error) {
	if p.diskPath == "" {
		p.diskPath, err = w.copy(func(to io.Writer) error { return p.copyTo(ctx, to) })
		if err != nil {
			return file, err
		}
	}
	if pointer := lfsPointer(p.diskPath); pointer != nil {
		if p.smudge == nil {
			return file, errPointer
		}
		p.diskPath, err = w.copy(func(to io.Writer) error { return p.smudge(ctx, to, p.name, pointer) })
		if err != nil {
			return file, fmt.Errorf("%w: %w", errPointer, err)
		}
		if lfsPointer(p.diskPath) != nil { // GIT_LFS_SKIP_SMUDGE is set
			return file, errPointer
		}
	}
	digest := sha256.New()
	size, err := compare.File(p.diskPath).WriteTo(digest)
	file = model.DataFile{Path: p.name, SHA256: hex.EncodeToString(digest.Sum(nil)), Size: size}
	w.paths[file.SHA256] = p.diskPath
	return file, err
}

// copy writes a new file, and returns its path.
func (w *workspace) copy(write func(io.Writer) error) (string, error) {
	copied, err := os.CreateTemp(w.dir, "copy-")
	if err != nil {
		return "", err
	}
	return copied.Name(), errors.Join(write(copied), copied.Close())
}

// lfsPointer returns the content of a file if it is a pointer of Git LFS, or else nil.
func lfsPointer(path string) []byte {
	const maxPointerBytes = 1024
	if info, err := os.Stat(path); err != nil || info.Size() > maxPointerBytes {
		return nil
	}
	content, _ := os.ReadFile(path) // hashing meets the same error
	if reader.PointerAdvice(reader.File{ReaderAt: bytes.NewReader(content)}) == "" {
		return nil
	}
	return content
}

// staged is one version of a file in a workspace.
type staged struct {
	workspace *workspace
	// files is empty if the version does not exist.
	files []model.DataFile
	// sourceType is the detected format. If it is empty, advice may say what the file is.
	sourceType, advice string
	// rest is the set of those parts of the file that belong to none of its tables.
	rest *remainder.Set
}

func (s *staged) exists() bool { return len(s.files) > 0 }

func (s *staged) size() int64 { return dataset.Spec{Files: s.files}.Size() }

// withMain calls a function with the open main file.
func (s *staged) withMain(use func(reader.File) error) error {
	main := s.files[0]
	diskPath := s.workspace.paths[main.SHA256]
	file, err := os.Open(diskPath)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // only read from
	return use(reader.File{ReaderAt: file, Size: main.Size, Path: main.Path, DiskPath: diskPath})
}
