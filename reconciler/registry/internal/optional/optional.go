// Package optional declares the optional interfaces of sources and drivers that are not part of the registry's released
// API. The registry asserts them, and each driver has a compile-time check for those that it implements.
package optional

import (
	"context"
	"io"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Capturer is a Source whose tables can be captured.
type Capturer interface {
	Capture(ctx context.Context, request capturefile.Request, to io.Writer) (capturefile.Result, error)
}

// CaptureSurveyor is a Source that can tell beforehand what a capture changes.
type CaptureSurveyor interface {
	CaptureDifferences(ctx context.Context, layer *model.Layer, where *cql.Filter) (capturefile.Differences, error)
	ForeignKeys(ctx context.Context, layer *model.Layer) (capturefile.ForeignKeys, error)
}

// CRSChecker is a Source that may lack a CRS of one of its layers.
type CRSChecker interface {
	SupportsCRS(ctx context.Context, epsg int) (bool, error)
}

// Surveyor is a Source that can tell which columns of a table are keys.
type Surveyor interface {
	SurveyColumns(ctx context.Context, table string, columns []string) (map[string]geo.ColumnSurvey, error)
}

// TextScanner is a Source that can read columns of a table without its geometries.
type TextScanner interface {
	ScanText(ctx context.Context, table string, columns []string, visit func(values []string)) error
}

// SnapshotReader is an optional interface of a Source. The source's Query may read a large result in several steps, each
// of which sees a different state of the data. ReadSnapshot reads the whole result from one snapshot.
type SnapshotReader interface {
	ReadSnapshot(ctx context.Context, layer *model.Layer, q geo.Query, emit func(feature []byte) error) error
}

// GeometryTyper is a Source that knows the type of all its geometries, hidden ones included.
type GeometryTyper interface {
	GeometryType(ctx context.Context) (string, error)
}

// CaptureEvictor is an Importer that can close the indexes of captures while they are in use.
type CaptureEvictor interface {
	EvictCaptures(retained func(sha256 string) bool)
}
