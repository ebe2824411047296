package indexed

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Every program reads the same from a feature: a property stands there once, and a geometry has only its own members.
func TestFeaturesHaveOneMeaning(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"f.geojson": collection(goodFeature,
		`{"type":"Feature","id":2,"owner":"x","properties":{"n":1,"m":2,"\u006e":3},"geometry":{"type":"Point","owner":"x","coordinates":[1,1,null]}}`,
		`{"type":"Feature","id":3,"geometry":{"type":"GeometryCollection","geometries":[{"bbox":[1,1,1,1],"type":"Point","coordinates":[1,1]}]}}`)})
	s := open(t, d, "f.geojson")
	want := []string{
		`{"type":"Feature","id":"good","geometry":{"type":"Point","coordinates":[1,2]},"properties":{"n":1}}`,
		`{"type":"Feature","id":2,"geometry":{"type":"Point","coordinates":[1,1]},"properties":{"n":3,"m":2}}`,
		`{"type":"Feature","id":3,"geometry":{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[1,1]}]},"properties":null}`,
	}
	if got := collect(t, s, &model.Layer{}, geo.Query{Limit: 9}); strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("%s", strings.Join(got, "\n"))
	}
	findings, err := s.Check(t.Context(), &model.Layer{})
	if err != nil || len(findings) != 1 || !findings[0].Warning || !strings.Contains(findings[0].Message, `features[1]: property "n" stands there twice; its last value counts`) {
		t.Errorf("%+v, %v", findings, err)
	}
}
