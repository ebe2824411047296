package ogc

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/reconciler/registry"
	"github.com/honua-io/honua-gitops/reconciler/registry/export"
	"github.com/honua-io/honua-gitops/reconciler/registry/geojson"
)

// formatGeoJSONFile is the value of f for all selected features as GeoJSON. f=geojson is one page of them.
const formatGeoJSONFile = "geojson-file"

func (x *exchange) writeGeoJSON(
	ctx context.Context, path string, limit int64, layer *registry.Layer, content export.Layer, q geo.Query,
) (err error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	out := bufio.NewWriterSize(&limited{file, limit}, 64<<10) // it keeps its first error for Flush
	fmt.Fprint(out, `{"type":"FeatureCollection",`)
	if content.SRID != 0 && content.SRID != 4326 {
		// A saved file has no Content-Crs header. GIS clients still read this member, which RFC 7946 dropped.
		fmt.Fprintf(out, `"crs":{"type":"name","properties":{"name":"urn:ogc:def:crs:EPSG::%d"}},`, content.SRID)
	}
	fmt.Fprint(out, `"features":[`)
	writer := &geoJSONWriter{out: out, columns: x.columns, separator: "\n"}
	return errors.Join(everything(ctx, layer, q, writer), writer.Close(ctx))
}

// geoJSONWriter writes the features of a collection, one on each line.
type geoJSONWriter struct {
	out       *bufio.Writer
	columns   map[string]bool // nil for all
	separator string
}

func (w *geoJSONWriter) Add(_ context.Context, feature []byte) error {
	if w.columns != nil {
		feature = geojson.WithColumns(feature, w.columns)
	}
	_, err := fmt.Fprintf(w.out, "%s%s", w.separator, feature)
	w.separator = ",\n"
	return err
}

func (w *geoJSONWriter) Close(context.Context) error {
	fmt.Fprint(w.out, "\n]}\n")
	return w.out.Flush()
}
