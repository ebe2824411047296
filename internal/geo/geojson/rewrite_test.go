package geojson

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
)

func TestRewrite(t *testing.T) {
	for _, test := range []struct {
		crs      geo.CRS
		in, want string
	}{
		{geo.CRS{SRID: 4326, NorthFirst: true}, `{"type":"Point","coordinates":[2.350,48.86,35]}`, `{"type":"Point","coordinates":[48.86,2.350,35]}`},
		{geo.CRS{SRID: 4326, NorthFirst: true}, `{"coordinates":[[[1,2],[3,4]],[]],"bbox":[1,2,3,4],"type":"MultiLineString"}`,
			`{"coordinates":[[[2,1],[4,3]],[]],"type":"MultiLineString"}`},
		{geo.CRS{SRID: 4326, NorthFirst: true}, `{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[1,2]},{"type":"MultiPoint","coordinates":[]}]}`,
			`{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[2,1]},{"type":"MultiPoint","coordinates":[]}]}`},
		{geo.CRS{SRID: 3857}, `{"type":"Point","coordinates":[180,0]}`, `{"type":"Point","coordinates":[20037508.342789244,0]}`},
	} {
		rewrite, err := RewriteTo(test.crs, projection.Rules{})
		if err != nil {
			t.Fatal(err)
		}
		if got := string(rewrite.Append(nil, []byte(test.in))); got != test.want {
			t.Errorf("%+v:\n got %s\nwant %s", test.crs, got, test.want)
		}
	}
	for _, crs := range []geo.CRS{{}, {SRID: 4326}} {
		if rewrite, err := RewriteTo(crs, projection.Rules{}); rewrite != nil || err != nil {
			t.Errorf("%+v is rewritten (%v)", crs, err)
		}
	}
}
