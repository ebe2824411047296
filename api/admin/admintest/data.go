package admintest

import (
	"context"
	"io"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore"
)

// Data is an admin.DataStore that has only the files in its own blob store.
type Data struct{ blobs *blobstore.Store }

// NewData returns an empty store in a temporary directory.
func NewData(t testing.TB) *Data {
	t.Helper()
	blobs, err := blobstore.Open(blobstore.Config{Directory: filepath.Join(t.TempDir(), "data")})
	if err != nil {
		t.Fatal(err)
	}
	return &Data{blobs: blobs}
}

// Blobs returns the blob store.
func (d *Data) Blobs() *blobstore.Store { return d.blobs }

// File returns a file, or nil if the store lacks it.
func (d *Data) File(_ context.Context, sha256 string) io.WriterTo {
	if !d.blobs.Has(sha256) {
		return nil
	}
	return d.blobs.File(sha256)
}

// WriteBackup writes a state with its data files. It fails if the store lacks one.
func (d *Data) WriteBackup(_ context.Context, w io.Writer, state *fsm.State) error {
	return fsm.WriteBackup(w, state, func(w io.Writer, f *fsm.DataFile) error { return d.blobs.Copy(w, f.SHA256, 0) })
}
