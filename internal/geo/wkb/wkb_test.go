package wkb

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/paulmach/orb"
	"pgregory.net/rapid"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// samples are geometries in the EWKB of PostGIS 3.3 (ST_AsEWKB) or the ISO form of GeoPackage, with the
// GeoJSON that PostGIS makes of them (ST_AsGeoJSON).
func samples() map[string]string {
	return map[string]string{
		// POINT(1 2)
		"0101000000000000000000f03f0000000000000040": `{"type":"Point","coordinates":[1,2]}`,
		// SRID=4326;POINT(1 2)
		"0101000020e6100000000000000000f03f0000000000000040": `{"type":"Point","coordinates":[1,2]}`,
		// big endian
		"00000000013ff00000000000004000000000000000": `{"type":"Point","coordinates":[1,2]}`,
		// POINT Z(1 2 3), EWKB and ISO
		"0101000080000000000000f03f00000000000000400000000000000840": `{"type":"Point","coordinates":[1,2,3]}`,
		"01e9030000000000000000f03f00000000000000400000000000000840": `{"type":"Point","coordinates":[1,2,3]}`,
		// POINT M(1 2 3): the measure is dropped
		"0101000040000000000000f03f00000000000000400000000000000840": `{"type":"Point","coordinates":[1,2]}`,
		"01d1070000000000000000f03f00000000000000400000000000000840": `{"type":"Point","coordinates":[1,2]}`,
		// POINT EMPTY
		"0101000000000000000000f87f000000000000f87f": `null`,
		// LINESTRING(1 2,3 4)
		"010200000002000000000000000000f03f000000000000004000000000000008400000000000001040": `{"type":"LineString","coordinates":[[1,2],[3,4]]}`,
		// LINESTRING EMPTY, POLYGON EMPTY, GEOMETRYCOLLECTION EMPTY
		"010200000000000000": `{"type":"LineString","coordinates":[]}`,
		"010300000000000000": `{"type":"Polygon","coordinates":[]}`,
		"010700000000000000": `{"type":"GeometryCollection","geometries":[]}`,
		// POLYGON((0 0,1 0,1 1,0 0))
		"0103000000010000000400000000000000000000000000000000000000000000000000f03f0000000000000000" +
			"000000000000f03f000000000000f03f00000000000000000000000000000000": `{"type":"Polygon","coordinates":[[[0,0],[1,0],[1,1],[0,0]]]}`,
		// MULTIPOINT(1 2)
		"0104000000010000000101000000000000000000f03f0000000000000040": `{"type":"MultiPoint","coordinates":[[1,2]]}`,
		// MULTILINESTRING((1 2,3 4))
		"010500000001000000010200000002000000000000000000f03f000000000000004000000000000008400000000000001040": `{"type":"MultiLineString","coordinates":[[[1,2],[3,4]]]}`,
		// GEOMETRYCOLLECTION(POINT(1 2))
		"0107000000010000000101000000000000000000f03f0000000000000040": `{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[1,2]}]}`,
	}
}

func unhex(t testing.TB, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestAppendGeoJSON(t *testing.T) {
	for in, want := range samples() {
		got, err := AppendGeoJSON([]byte("x"), unhex(t, in), Options{})
		if err != nil || string(got) != "x"+want {
			t.Errorf("%s:\n got %s, %v\nwant %s", in, got, err, want)
		}
		if _, err := Decode(unhex(t, in)); err != nil {
			t.Errorf("%s: %v", in, err)
		}
	}
	swapped, err := AppendGeoJSON(nil, unhex(t, "0101000000000000000000f03f0000000000000040"), Options{
		NorthFirst: true, Transform: func(x, y float64) (float64, float64) { return x * 10, y * 10 },
	})
	if err != nil || string(swapped) != `{"type":"Point","coordinates":[20,10]}` {
		t.Errorf("%s, %v", swapped, err)
	}
}

func TestMalformed(t *testing.T) {
	for name, in := range map[string]string{
		"nothing":             "",
		"byte order":          "0201000000000000000000f03f0000000000000040",
		"cut off":             "0101000000000000000000f03f",
		"more after the end":  "0101000000000000000000f03f000000000000004000",
		"count beyond bytes":  "0102000000ffffffff",
		"unknown type":        "011200000000000000",
		"unknown thousand":    "01a10f0000000000000000f03f0000000000000040",
		"line in a multi":     "01040000000100000001070000000000000000",
		"infinite coordinate": "0101000000000000000000f07f0000000000000040",
		"NaN in a line":       "010200000001000000000000000000f87f000000000000f87f",
	} {
		if got, err := AppendGeoJSON(nil, unhex(t, in), Options{}); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
	nested := ""
	for range maxDepth + 2 {
		nested += "010700000001000000"
	}
	nested += "010700000000000000"
	if _, err := AppendGeoJSON(nil, unhex(t, nested), Options{}); !errors.Is(err, ErrMalformed) {
		t.Errorf("deep nesting: %v", err)
	}
	if _, err := Decode(unhex(t, nested)); !errors.Is(err, ErrMalformed) {
		t.Errorf("deep nesting: %v", err)
	}
}

// Curves become the same lines as in ogr2ogr.
func TestCurvesBecomeLines(t *testing.T) {
	number := func(b []byte, values ...float64) []byte {
		for _, v := range values {
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(v))
		}
		return b
	}
	header := func(kind, count byte) []byte { return []byte{1, kind, 0, 0, 0, count, 0, 0, 0} }
	flat := number(header(8, 3), 0, 0, 1, 0.01, 2, 0) // an arc of slightly more than two degrees
	const line = `[[0,0],[0.285690963,0.004897876],[0.571405248,0.008163215],[0.857133528,0.009795912],` +
		`[1.142866472,0.009795912],[1.428594752,0.008163215],[1.714309037,0.004897876],[2,0]`
	half := number(header(8, 3), 0, 0, 1, 1, 2, 0)
	circle := number(header(8, 3), 0, 0, 4, 0, 0, 0)
	for name, test := range map[string]struct {
		wkb      []byte
		want     string // beginning of the result
		vertices int
	}{
		"CIRCULARSTRING(0 0,1 0.01,2 0)":     {flat, `{"type":"LineString","coordinates":` + line + `]}`, 8},
		"CIRCULARSTRING(0 0,1 1,2 0)":        {half, `{"type":"LineString","coordinates":[[0,0],[0.00243595,0.069756474]`, 46},
		"COMPOUNDCURVE(…,(2 0,3 3))":         {slices.Concat(header(9, 2), flat, number(header(2, 2), 2, 0, 3, 3)), `{"type":"LineString","coordinates":` + line + `,[3,3]]}`, 9},
		"CURVEPOLYGON(a circle)":             {slices.Concat(header(10, 1), circle), `{"type":"Polygon","coordinates":[[[0,0],[0.004765455,-0.137982289]`, 92},
		"MULTISURFACE(CURVEPOLYGON(…))":      {slices.Concat(header(12, 1), header(10, 1), circle), `{"type":"MultiPolygon","coordinates":[[[[0,0],[0.004765455,-0.137982289]`, 92},
		"MULTICURVE(CIRCULARSTRING(…))":      {slices.Concat(header(11, 1), flat), `{"type":"MultiLineString","coordinates":[` + line + `]]}`, 8},
		"GEOMETRYCOLLECTION(CIRCULARSTRING)": {slices.Concat(header(7, 1), flat), `{"type":"GeometryCollection","geometries":[{"type":"LineString","coordinates":` + line, 8},
	} {
		got, err := AppendGeoJSON(nil, test.wkb, Options{})
		if err != nil || !strings.HasPrefix(string(got), test.want) {
			t.Errorf("%s: %.300s, %v", name, got, err)
		}
		if vertices := len(regexp.MustCompile(`\[-?[0-9]`).FindAll(got, -1)); vertices != test.vertices {
			t.Errorf("%s has %d vertices, not %d", name, vertices, test.vertices)
		}
		if shape, err := Decode(test.wkb); err != nil || shape.Bound().Max[0] < 1.9 {
			t.Errorf("%s: %v, %v", name, shape, err)
		}
	}
	// The nesting of curves is limited.
	nested := bytes.Repeat(header(9, 1), maxDepth+3)
	if _, err := AppendGeoJSON(nil, append(nested, flat...), Options{}); !errors.Is(err, ErrMalformed) {
		t.Error(err)
	}
}

// Outer rings are written counterclockwise and holes clockwise, whatever the source has (RFC 7946, 3.1.6).
func TestRingsAreTurned(t *testing.T) {
	ring := func(order ...int) []byte {
		corners := [][2]float64{{0, 0}, {9, 0}, {9, 9}}
		b := []byte{4, 0, 0, 0}
		for _, i := range append(order, order[0]) {
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(corners[i][0]))
			b = binary.LittleEndian.AppendUint64(b, math.Float64bits(corners[i][1]))
		}
		return b
	}
	const want = `{"type":"Polygon","coordinates":[[[0,0],[9,0],[9,9],[0,0]],[[0,0],[9,9],[9,0],[0,0]]]}`
	for _, rings := range [][]byte{slices.Concat(ring(0, 1, 2), ring(0, 1, 2)), slices.Concat(ring(0, 2, 1), ring(0, 2, 1))} {
		got, err := AppendGeoJSON(nil, append([]byte{1, 3, 0, 0, 0, 2, 0, 0, 0}, rings...), Options{})
		if err != nil || string(got) != want {
			t.Errorf("%s, %v", got, err)
		}
	}
}

func TestDecodeDropsHeights(t *testing.T) {
	got, err := Decode(unhex(t, "0101000080000000000000f03f00000000000000400000000000000840"))
	if err != nil || got != (orb.Point{1, 2}) {
		t.Errorf("%v, %v", got, err)
	}
	if SRID(unhex(t, "0101000020e6100000000000000000f03f0000000000000040")) != 4326 {
		t.Error("the SRID is lost")
	}
}

func TestAppendNumber(t *testing.T) {
	seed.LogCommand(t)
	for _, test := range []struct {
		in   float64
		want string
	}{
		{0, "0"}, {-0.1, "-0.1"}, {1.5, "1.5"}, {-180, "-180"}, {0.000000001, "0.000000001"}, {1e-12, "0"},
		{48.8566969, "48.8566969"}, {20037508.342789244, "20037508.342789244"}, {1e21, "1000000000000000000000"},
	} {
		if got := string(AppendNumber(nil, test.in)); got != test.want {
			t.Errorf("%v: %s", test.in, got)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		v := rapid.Float64Range(-1e7, 1e7).Draw(t, "v")
		got, err := strconv.ParseFloat(string(AppendNumber(nil, v)), 64)
		if err != nil || math.Abs(got-v) > 0.6e-9+math.Abs(v)*1e-15 {
			t.Fatalf("%v became %v (%v)", v, got, err)
		}
	})
}

// Any bytes result in valid JSON or an error, and both readers accept the same bytes.
func FuzzAppendGeoJSON(f *testing.F) {
	for in := range samples() {
		f.Add(unhex(f, in))
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		if box, ok := Bound(in); ok && box.IsEmpty() {
			t.Fatalf("%x: %v", in, box)
		}
		out, err := AppendGeoJSON(nil, in, Options{})
		if err != nil {
			return
		}
		if !json.Valid(out) {
			t.Fatalf("%x: %s", in, out)
		}
		if _, err := Decode(in); err != nil {
			t.Fatalf("%x: %v", in, err)
		}
	})
}

// The reason names a position that the transformation does not reach. A whole geometry beyond the antimeridian is moved back to the
// map, and one across it stays in one piece.
func TestTransformedPositions(t *testing.T) {
	nowhere := Options{Transform: func(float64, float64) (float64, float64) { return math.NaN(), math.NaN() }}
	if _, err := AppendGeoJSON(nil, encoded(t, orb.Point{1, 2}), nowhere); err == nil || !strings.Contains(err.Error(), "no known conversion at the position [1, 2]") {
		t.Error(err)
	}
	for shift, want := range map[float64]string{170: "[[172,0],[176,0]]", 178: "[[180,0],[184,0]]", 180: "[[-178,0],[-174,0]]", -184: "[[-182,0],[-178,0]]", -190: "[[172,0],[176,0]]"} {
		o := Options{Turn: 360, Transform: func(x, y float64) (float64, float64) { return x + shift, y }}
		if got, err := AppendGeoJSON(nil, encoded(t, orb.LineString{{2, 0}, {6, 0}}), o); err != nil || !strings.Contains(string(got), want) {
			t.Errorf("%v: %s, %v", shift, got, err)
		}
	}
}

func encoded(t *testing.T, geometry orb.Geometry) []byte {
	t.Helper()
	written, err := Encode(geometry)
	if err != nil {
		t.Fatal(err)
	}
	return written
}
