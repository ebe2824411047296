package geo_test

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
)

func TestFitsType(t *testing.T) {
	for declared, fitting := range map[string][]string{
		"Point": {"POINT"}, "MultiPoint": {"Point", "MultiPoint"}, "": {"Point", "Polygon"}, "Geometry": {"Point", "GeometryCollection"},
		"LineString": {"LineString", "MULTILINESTRING"}, "Polygon": {"Polygon", "MultiPolygon"}, "MultiPolygon": {"Polygon", "MultiPolygon"},
	} {
		all := []string{"Point", "POINT", "MultiPoint", "LineString", "MULTILINESTRING", "Polygon", "MultiPolygon", "GeometryCollection"}
		for _, found := range all {
			want := declared == "" || declared == "Geometry"
			for _, one := range fitting {
				want = want || strings.EqualFold(one, found)
			}
			if geo.FitsType(found, declared) != want {
				t.Errorf("%s in a layer of %q: %t", found, declared, !want)
			}
		}
	}
}
