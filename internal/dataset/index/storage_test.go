package index

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
)

// unknownSRID has a projection that this build cannot convert to.
const unknownSRID = 27200

// gridIndex has a square of points, whose storage geometries are on a grid of whole numbers, row by row. The positions in
// WGS 84 are rotated against those, and the first point has none.
func gridIndex(t *testing.T, side int) *Index {
	t.Helper()
	var file bytes.Buffer
	w := NewWriter(&file, Options{Dialect: model.NewestDialect})
	errs := []error{w.Begin(reader.Schema{Traits: &reader.Traits{StorageSRID: unknownSRID}})}
	for i := range side * side {
		x := float64(i % side)
		y := float64(i / side)
		f := reader.Feature{ID: []byte(strconv.Itoa(i))}
		f.StorageWKB, _ = wkb.Encode(orb.Point{x, y})
		if i > 0 {
			f.WKB, _ = wkb.Encode(orb.Point{(x + y) / 100, (x - y) / 100})
		}
		errs = append(errs, w.Add(&f))
	}
	errs = append(errs, w.Close())
	x, err := Load(file.Bytes())
	if err := errors.Join(append(errs, err)...); err != nil {
		t.Fatal(err)
	}
	return x
}

func TestAreasInTheStorageCRSSelectByStorageGeometries(t *testing.T) {
	const side = 70 // more than one block
	x := gridIndex(t, side)
	geometries := func(q geo.Query) (found []string) {
		q.Limit = side * side
		q.CRS = geo.CRS{SRID: unknownSRID}
		_, err := x.Query(t.Context(), &model.Layer{}, q, func(feature []byte) error {
			found = append(found, string(rawjson.Member(feature, "geometry")))
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		west := 1 + random.IntN(side-2)
		south := random.IntN(side - 1)
		east := west + 1 + random.IntN(side-west-1)
		north := south + 1 + random.IntN(side-south-1)
		var want []string
		for row := south; row <= north; row++ {
			for column := west; column <= east; column++ {
				want = append(want, fmt.Sprintf(`{"type":"Point","coordinates":[%d,%d]}`, column, row))
			}
		}
		box := geo.BBox{MinX: float64(west), MinY: float64(south), MaxX: float64(east), MaxY: float64(north), SRID: unknownSRID}
		// A feature without a geometry in WGS 84 has none in the storage CRS either, and so is in every box.
		if got := geometries(geo.Query{BBox: &box}); !slices.Equal(got, append([]string{"null"}, want...)) {
			t.Errorf("the box %v has %d features, want %d and one without a geometry", box, len(got), len(want))
		}
		text := fmt.Sprintf("S_INTERSECTS(geom, BBOX(%d, %d, %d, %d))", west, south, east, north)
		where, err := cql.ParseText(text, cql.Schema{Geometry: "geom", EPSG: unknownSRID})
		if err != nil {
			t.Fatal(err)
		}
		if got := geometries(geo.Query{Where: where}); !slices.Equal(got, want) {
			t.Errorf("%s selects %d features, want %d", text, len(got), len(want))
		}
	}
}

func TestEmptyCaptureAnswersInItsStorageCRS(t *testing.T) {
	q := geo.Query{Limit: 1, BBox: &geo.BBox{MaxX: 1, MaxY: 1, SRID: unknownSRID}}
	page, err := gridIndex(t, 0).Query(t.Context(), &model.Layer{}, q, func([]byte) error { return nil })
	if err != nil || page.Matched != 0 {
		t.Errorf("%+v, %v", page, err)
	}
}
