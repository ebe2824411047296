package ogc

import (
	"bufio"
	"context"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// geoJSONWriter writes the features of a collection, one on each line.
type geoJSONWriter struct {
	out       *bufio.Writer
	separator string
}

func newGeoJSONWriter(out *bufio.Writer, srid int) *geoJSONWriter {
	fmt.Fprint(out, `{"type":"FeatureCollection",`)
	if srid != 0 && srid != geo.WGS84 {
		// A saved file has no Content-Crs header. GIS clients still read this member, which RFC 7946 dropped.
		fmt.Fprintf(out, `"crs":{"type":"name","properties":{"name":"urn:ogc:def:crs:EPSG::%d"}},`, srid)
	}
	fmt.Fprint(out, `"features":[`)
	return &geoJSONWriter{out: out, separator: "\n"}
}

func (w *geoJSONWriter) Add(_ context.Context, feature []byte) error {
	_, err := fmt.Fprintf(w.out, "%s%s", w.separator, feature)
	w.separator = ",\n"
	return err
}

func (w *geoJSONWriter) Close(context.Context) error {
	_, err := fmt.Fprint(w.out, "\n]}\n")
	return err
}
