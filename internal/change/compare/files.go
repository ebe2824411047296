package compare

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"time"

	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// File is the content of a data file on disk, by its path. A Comparer reads it in place, and so any other content that has a
// method Path.
type File string

// storedFile is content that can be read in place.
type storedFile interface{ Path() string }

var (
	_ storedFile = File("")
	_ storedFile = blobstore.File{}
)

// Path returns the path.
func (f File) Path() string { return string(f) }

// WriteTo copies the content.
func (f File) WriteTo(to io.Writer) (int64, error) {
	file, err := os.Open(string(f))
	if err != nil {
		return 0, err
	}
	n, err := io.Copy(to, file)
	return n, errors.Join(err, file.Close())
}

// files gives one call of Comparer.Models the data files.
type files struct {
	indexes   *dataset.Cache
	open      func(sha256 string) io.WriterTo
	temporary []string
	// ownIndexes means that the indexes are closed with the files.
	ownIndexes bool
	// asOf is the commit time of the new data files. For a capture, it is the time at which the table was read.
	asOf time.Time
}

// files returns the data files of one call. The caller closes them.
func (c *Comparer) files(open func(sha256 string) io.WriterTo) *files {
	if c.Indexes == nil {
		return &files{indexes: dataset.NewCache(dataset.Config{}), open: open, ownIndexes: true}
	}
	return &files{indexes: c.Indexes, open: open}
}

// view returns what a layer shows, or nil if it does not exist or reads no file of the repository. The caller closes it.
func (f *files) view(ctx context.Context, source *model.DataSource, layer *model.Layer) (*view, error) {
	if source == nil || source.Data.SHA256 == "" {
		return nil, nil
	}
	spec := dataset.SpecOf(*source, layer)
	x, err := f.indexes.OpenFrom(ctx, spec, f.locate)
	if err != nil {
		return nil, err
	}
	v, err := newView(ctx, x, layer)
	if err != nil {
		return nil, err
	}
	v.indexKey = spec.Key()
	v.asOf = f.asOf
	v.fileName = path.Base(spec.Files[0].Path)
	if source.Type == fileformat.Capture {
		v.kind = captureView
	}
	return v, nil
}

// locate returns the path of a file. Content that is not on disk is written to a temporary file.
func (f *files) locate(file model.DataFile) (string, error) {
	switch content := f.open(file.SHA256).(type) {
	case nil:
		return "", fmt.Errorf("%s is not kept any more", file.Path)
	case storedFile:
		return content.Path(), nil
	default:
		copied, err := os.CreateTemp("", "honua-data-")
		if err != nil {
			return "", err
		}
		f.temporary = append(f.temporary, copied.Name())
		_, err = content.WriteTo(copied)
		return copied.Name(), errors.Join(err, copied.Close())
	}
}

func (f *files) close() {
	if f.ownIndexes {
		f.indexes.Close()
	}
	for _, name := range f.temporary {
		_ = os.Remove(name) // what is left there is the system's to clean
	}
}
