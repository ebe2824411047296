package registry

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// GeometryTyper is a Source that knows the type of all its geometries, hidden ones included.
type GeometryTyper interface {
	GeometryType(ctx context.Context) (string, error)
}

// Summary describes the features that a layer shows. Hidden rows do not affect it.
type Summary struct {
	// Count is the number of features, or -1 if the source does not count them.
	Count int
	// GeometryType is one of model.GeometryTypes, or empty if it is not known.
	GeometryType string
}

// Summarize counts the features of the layer. A layer that declares no geometry type gets that of its file or, if it has a
// filter, that of its first feature. It fails like Query.
func (l *Layer) Summarize(ctx context.Context) (Summary, error) {
	summary := Summary{GeometryType: l.definition.GeometryType}
	source, err := l.Source(ctx)
	if err != nil {
		return Summary{}, err
	}
	typer, isFile := source.(GeometryTyper)
	if isFile && summary.GeometryType == "Geometry" { // the parser's default for files
		summary.GeometryType = ""
	}
	if isFile && summary.GeometryType == "" && l.definition.Filter == "" {
		summary.GeometryType, _ = typer.GeometryType(ctx) // the query fails for the same reason
	}
	page, err := l.Query(ctx, geo.Query{Limit: 1}, func(feature []byte) error {
		if summary.GeometryType == "" {
			summary.GeometryType = geometryTypeOf(feature)
		}
		return nil
	})
	summary.Count = page.Matched
	return summary, err
}

// geometryTypeOf returns the type of a GeoJSON feature's geometry, or "" if it has none.
func geometryTypeOf(feature []byte) string {
	geometry := rawjson.Member(feature, "geometry")
	if rawjson.IsNull(geometry) {
		return ""
	}
	return string(rawjson.Plain(rawjson.Member(geometry, "type")))
}
