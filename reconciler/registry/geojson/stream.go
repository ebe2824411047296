package geojson

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// ErrFilter says that the own filter of a layer cannot be read, so that nobody knows which features it shows.
var ErrFilter = errors.New("the layer's own filter cannot be read")

// Stream is a file whose features are read one after the other, so that its size does not matter. It gives the same
// features as a data source that serves the file.
//
// Deprecated: open the file with a Driver, and query it.
type Stream struct {
	// Open begins to read the file.
	Open func() (io.Reader, error)
	// Prints make the fingerprints of the features.
	Prints *Fingerprints
}

// Feature is a feature of a Stream.
type Feature struct {
	Fingerprint

	// Hidden means that the layer's own filter hides the feature. Only its id may be used then.
	Hidden bool
	// Box is around the geometry. It is empty, with MinX above MaxX, if there is none.
	Box geo.BBox
}

// Each calls visit for each feature of the file as a layer shows it. If the file cannot be read, the error says why.
func (s *Stream) Each(ctx context.Context, layer *model.Layer, visit func(Feature) error) error {
	x, err := s.index(ctx)
	if err != nil {
		return err
	}
	defer x.Close()
	visible, err := x.Visible(layer)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrFilter, err)
	}
	for i := range x.Len() {
		feature := Feature{Hidden: !visible(i)}
		if id := x.GivenID(layer.IDColumn, i); feature.Hidden {
			feature.Fingerprint = s.Prints.of(id, nil, nil)
		} else {
			b := x.Bound(i)
			feature.Fingerprint = s.Prints.of(id, x.Geometry(i), x.Properties(i))
			feature.Box = geo.BBox{MinX: b.Left(), MinY: b.Bottom(), MaxX: b.Right(), MaxY: b.Top()}
		}
		if err := cmp.Or(visit(feature), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// index imports a copy of the file in a temporary folder. The open index outlives the folder.
func (s *Stream) index(ctx context.Context) (*index.Index, error) {
	from, err := s.Open()
	if err != nil {
		return nil, err
	}
	folder, err := os.MkdirTemp("", "honua-stream-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(folder) }() // a folder for temporary files
	file, err := os.Create(filepath.Join(folder, "copy"))
	if err != nil {
		return nil, err
	}
	sum := sha256.New()
	size, err := io.Copy(io.MultiWriter(file, sum), from)
	if err := cmp.Or(err, file.Close()); err != nil {
		return nil, err
	}
	cache := dataset.NewCache(dataset.Config{Directory: folder, Locate: func(model.DataFile) string { return file.Name() }})
	defer cache.Close()
	x, err := cache.Open(ctx, dataset.Spec{Type: model.TypeGeoJSON, Files: []model.DataFile{{SHA256: hex.EncodeToString(sum.Sum(nil)), Size: size}}})
	if errors.Is(err, dataset.ErrInvalid) {
		return nil, withoutPath(err)
	}
	return x, err
}
