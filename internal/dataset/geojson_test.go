package dataset

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/model"
)

// verdict returns the findings about a layer as one text.
func verdict(x *index.Index, layer *model.Layer) string {
	var text strings.Builder
	for _, f := range x.Check(layer) {
		fmt.Fprintf(&text, "%s: %s\n", map[bool]string{true: "warning", false: "error"}[f.Warning], f.Message)
	}
	return text.String()
}

// Geometries are repaired from the fourth dialect on. Versions of the third are served as they always were.
func TestRepairsFollowTheDialect(t *testing.T) {
	const (
		square = "[[0,0],[4,0],[4,4],[0,4],[0,0]]"
		hole   = "[[1,1],[1,2],[2,2],[1,1]]"
		island = "[[10,0],[14,0],[14,4],[10,4],[10,0]]"
		lake   = "[[11,1],[11,2],[12,2],[11,1]]"
		corner = "[[0,0],[4,0],[4,0.5],[0.5,0.5],[0,4],[0,0]]"
		flat   = "[[1,1],[2,2],[1,1]]"
	)
	list := func(parts ...string) string { return "[" + strings.Join(parts, ",") + "]" }
	polygon := func(rings ...string) string { return shape("Polygon", list(rings...)) }
	multi := func(polygons ...string) string { return shape("MultiPolygon", list(polygons...)) }
	group := func(part string) string { return `{"type":"GeometryCollection","geometries":[` + part + `]}` }
	pacific := polygon("[[170,0],[-170,0],[-170,9],[170,9],[170,0]]", "[[175,1],[176,1],[176,2],[175,1]]")
	for _, test := range []struct {
		in, want, warning string
		servedBefore      bool
	}{
		{polygon(square, hole), polygon(square, hole), "", true},
		{pacific, pacific, "", true},
		{polygon("[[0.10,0,7],[4,0,8],[4,4,9]]"), polygon("[[0.10,0,7],[4,0,8],[4,4,9],[0.10,0,7]]"), "an open ring was closed", false},
		{polygon(square, flat, "[[1,1],[2,2]]", "[]", hole), polygon(square, hole), "a collapsed hole was dropped", false},
		{group(polygon(square, flat)), group(polygon(square)), "a collapsed hole", false},
		{multi(list(flat, hole), list(island)), multi(list(island)), "a collapsed part was dropped", false},
		{polygon(flat, hole), "", "fewer than four positions", false},
		{polygon(square, `[[1,"x"]]`), "", "not those of its type", false},
		{shape("MultiLineString", list("[[1,1]]", flat)), shape("MultiLineString", list(flat)), "a line of one position was dropped", false},
		{polygon(square, lake, island, hole), multi(list(square, hole), list(island, lake)), "a hole outside", true},
		{polygon(corner, hole), multi(list(corner), list(hole)), "a hole outside", true},
		{multi(list(island), list(hole, square)), multi(list(island), list(square, hole)), "a hole outside", true},
		{shape("LineString", "[[7,51],[7,5100]]"), "", "not all longitudes and latitudes", true},
	} {
		l := newLab(t)
		c := l.start(Config{})
		spec := l.commit(collectionOf(shape("Point", "[1,1]"), test.in))
		x := l.open(c, spec)
		found := verdict(x, &model.Layer{})
		if string(x.Geometry(1)) != test.want || !strings.Contains(found, test.warning) || (found == "") != (test.warning == "") || strings.Contains(found, "error:") {
			t.Errorf("%s:\n got %s\nwant %s\n%s", test.in, x.Geometry(1), test.want, found)
		}
		spec.Dialect = model.Dialect(3)
		if got := string(l.open(c, spec).Geometry(1)); got != map[bool]string{true: test.in}[test.servedBefore] {
			t.Errorf("%s in the third dialect: %s", test.in, got)
		}
	}
}

func TestSystemOfAFile(t *testing.T) {
	metres := collectionOf(shape("Point", "[1113194.9079327357,0]"))
	degrees := collectionOf(shape("Point", "[10,0]"))
	named := func(file, name string) string {
		return strings.TrimSuffix(file, "}") + `,"crs":{"properties":{"name":"` + name + `"}}}`
	}
	for _, test := range []struct {
		file    string
		srid    int
		dialect model.Dialect
		refusal string
	}{
		{degrees, 0, model.Dialect(4), ""},
		{metres, 3857, model.Dialect(4), ""},
		{named(metres, "EPSG:3857"), 0, model.Dialect(4), ""},
		{metres, 0, model.Dialect(4), "set srid"},
		{degrees, 3857, model.Dialect(4), "leave srid out"},
		{named(metres, "CRS84"), 0, model.Dialect(4), "names the wrong system"},
		{named(metres, "EPSG:3857"), 25832, model.Dialect(4), "found 3857 in the file; expected 25832"},
		{metres, 2, model.Dialect(4), "EPSG:2, which cannot be converted"},
		{metres, 3857, model.Dialect(3), "found 4326"},
	} {
		l := newLab(t)
		layer := &model.Layer{SRID: test.srid}
		x := l.open(l.start(Config{}), SpecOf(model.DataSource{Type: model.TypeGeoJSON, Files: l.commit(test.file).Files, Dialect: test.dialect}, layer))
		found := verdict(x, layer)
		if (test.refusal == "" && (found != "" || string(x.Geometry(0)) != shape("Point", "[10,0]"))) ||
			(test.refusal != "" && (!strings.HasPrefix(found, "error:") || !strings.Contains(found, test.refusal))) {
			t.Errorf("%+v: %s\n%s", test, x.Geometry(0), found)
		}
	}
}

func TestFeatureWithoutItsTypeFollowsTheDialect(t *testing.T) {
	point := shape("Point", "[7,51]")
	parts := `"properties":{"n":1},"geometry":` + point
	for _, test := range []struct {
		element string
		dialect model.Dialect
		served  bool
	}{
		{`{` + parts + `}`, model.Dialect(4), true},
		{`{"type":"feature",` + parts + `}`, model.Dialect(4), true},
		{`{"properties":{"n":1}}`, model.Dialect(4), false},
		{`{` + parts + `}`, model.Dialect(3), false},
	} {
		l := newLab(t)
		spec := l.commit(`{"type":"FeatureCollection","features":[{"type":"Feature","id":1,` + parts + `},` + test.element + `]}`)
		spec.Dialect = test.dialect
		x := l.open(l.start(Config{}), spec)
		hasGeometry := string(x.Geometry(1)) == point
		hasValues := string(x.Properties(1)) == `{"n":1}`
		if hasGeometry != test.served || hasValues != test.served {
			t.Errorf("%+v: %s, %s", test, x.Geometry(1), x.Properties(1))
		}
		if found := verdict(x, &model.Layer{}); !strings.Contains(found, "features[1]: its type is") {
			t.Errorf("%+v: %s", test, found)
		}
	}
}

func TestFindingsAboutAWholeFile(t *testing.T) {
	with := func(member string) string { return strings.TrimSuffix(pointsFile(2), "}") + "," + member + "}" }
	for file, want := range map[string]string{
		with(`"exceededTransferLimit":false`):                   "",
		with(`"exceededTransferLimit":true`):                    "warning: the export says that it is incomplete",
		with(`"properties":{"exceededTransferLimit":true}`):     "warning: the export says that it is incomplete",
		collectionOf("null", "null"):                            "warning: no feature has a geometry",
		collectionOf(shape("Polygon", "[[[0,0],[1,0],[1,1]]]")): "warning: geometries were repaired: features[0]",
		strings.ReplaceAll(pointsFile(1), `"n"`, `"m"`):         "`honua layer add --update wells`",
		strings.ReplaceAll(pointsFile(1), `"n":0`, `"n":"x"`):   "`honua layer add --update wells`",
	} {
		l := newLab(t)
		x := l.open(l.start(Config{}), l.commit(file))
		found := verdict(x, &model.Layer{ID: "wells", Properties: []model.Property{{Name: "n", Type: "number"}}})
		if !strings.Contains(found, want) || (found == "") != (want == "") || x.Incomplete() != strings.Contains(want, "incomplete") {
			t.Errorf("%s: %s", file, found)
		}
	}
}

func TestManyFilesAreOneLayer(t *testing.T) {
	l := newLab(t)
	c := l.start(Config{})
	spec := l.commit(`{"type":"Point","coordinates":[1113194.9079327357,0],"crs":{"properties":{"name":"EPSG:3857"}}}`, collectionOf(), collectionOf(shape("Point", "[1,2]"), "5"))
	spec.FileColumn = "file"
	x := l.open(c, spec)
	var got []string
	for i := range x.Len() {
		got = append(got, string(x.Geometry(i))+string(x.Properties(i)))
	}
	want := []string{shape("Point", "[10,0]") + `{"file":"data/0.geojson"}`, shape("Point", "[1,2]") + `{"n":0,"file":"data/2.geojson"}`, `{"n":1,"file":"data/2.geojson"}`}
	if found := verdict(x, &model.Layer{}); !slices.Equal(got, want) || !strings.Contains(found, "features[1] of data/2.geojson: geometry") {
		t.Errorf("%q\n%s", got, found)
	}
	spec.FileColumn = "n"
	if _, err := c.Open(t.Context(), spec); !errors.Is(err, ErrInvalid) || !strings.HasPrefix(err.Error(), `data/2.geojson: it has a column "n" already`) {
		t.Error(err)
	}
}
