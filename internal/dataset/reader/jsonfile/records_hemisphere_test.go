package jsonfile

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

func TestMemberWithTheHemisphereIsApplied(t *testing.T) {
	const records = `[{"lat": 19.5, "lon": 99.5, "lonRef": "W"}, {"lat": 19.5, "lon": 99.5, "lonRef": "E"}, {"lat": 1, "lon": 2}]`
	got := readertest.Read(t, ReadRecords, reader.Input{File: readertest.File("a.json", records), Dialect: dialects.Newest})
	got.Says(`"lonRef" says west`)
	if strings.Join(got.Geometries, " ") != "Point [-99.5,19.5] Point [99.5,19.5] Point [2,1]" {
		t.Errorf("got %q", got.Geometries)
	}
}
