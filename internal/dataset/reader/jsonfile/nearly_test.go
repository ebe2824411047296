package jsonfile

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestNearlyGeoJSONIsRefusedWithARemedyThatWorks(t *testing.T) {
	const features = `"features":[{"type":"Feature","properties":{"name":"North"},"geometry":{"type":"Point","coordinates":[10,59]}}]`
	options := reader.Options{Dialect: model.NewestDialect}
	for _, text := range []string{`{"County":{"type":"FeatureCollection",` + features + `}}`, `{"type":"Quakes",` + features + `}`} {
		refused := readertest.Read(t, Read, reader.Input{File: readertest.File("a.geojson", text), Options: options})
		refused.Says("error: (--type) to JSON")
		if got := readText(t, text, options); got.Err != nil || len(got.Properties) != 1 {
			t.Errorf("%s as JSON: %q, %v", text, got.Properties, got.Err)
		}
	}
}
