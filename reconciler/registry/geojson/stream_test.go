package geojson

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

func streamOf(content string, columns ...string) *Stream {
	return &Stream{Open: func() (io.Reader, error) { return strings.NewReader(content), nil }, Prints: NewFingerprints(columns)}
}

func utf16le(text string) string {
	out := []byte("\xff\xfe")
	for _, unit := range utf16.Encode([]rune(text)) {
		out = append(out, byte(unit), byte(unit>>8))
	}
	return string(out)
}

// A stream shows the same features as a data source that serves the file, in every form in which programs write GeoJSON.
func TestStreamShowsWhatIsServed(t *testing.T) {
	point := func(id, properties string) string {
		return `{"type":"Feature","id":` + id + `,"geometry":{"type":"Point","coordinates":[7.5,47]},"properties":` + properties + `}`
	}
	collection := func(before, after string, features ...string) string {
		return `{` + before + `"features":[` + strings.Join(features, ",\n") + `]` + after + `,"type":"FeatureCollection"}`
	}
	several := []string{point("1", `{"name":"a"}`), point(`"2"`, `{"name":"b \" } ]","secret":true}`), point("3.0", `{"name":null,"deep":{"x":[1,{}]}}`)}
	utm := `"crs":{"type":"name","properties":{"name":"urn:ogc:def:crs:EPSG::32632"}}`
	metres := `{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[500000,5200000]},"properties":{"name":"a"}}`
	many := make([]string, 5000)
	for i := range many {
		many[i] = point(fmt.Sprint(i), fmt.Sprintf(`{"name":"number %d","text":"%s"}`, i, strings.Repeat("x", 100)))
	}
	for name, content := range map[string]string{
		"cities":                    cities,
		"byte-order mark":           "\ufeff" + collection("", "", several...),
		"UTF-16":                    utf16le(collection("", "", several...)),
		"CRLF":                      strings.ReplaceAll(cities, "\n", "\r\n"),
		"several batches":           collection("", "", many...),
		"no features":               collection("", ""),
		"one feature":               several[0],
		"a geometry":                `{"type":"Point","coordinates":[7.5,47]}`,
		"lines":                     strings.Join(several, "\n"),
		"record separators":         "\x1e" + strings.Join(several, "\n\x1e"),
		"NaN":                       collection("", "", point("1", `{"name":"a","depth":NaN}`)),
		"a system before":           collection(utm+",", "", metres),
		"a system after":            collection("", ","+utm, metres),
		"a property twice":          collection("", "", point("1", `{"name":"a","name":"b"}`)),
		"other members of geometry": collection("", "", `{"type":"Feature","id":1,"properties":{"name":"a"},"geometry":{"bbox":[1,2,3,4],"type":"Point","coordinates":[1,2,null]}}`),
		"a faulty feature":          collection("", "", several[0], `{"type":"Feature","id":9,"properties":{"name":"c"},"geometry":{"type":"Circle"}}`),
		"escapes":                   collection(`"\u0066oo":{"features":[1]},`, "", point(`"\u0061"`, `{"\u006eame":"\u00e9"}`)),
	} {
		for _, layer := range []model.Layer{
			{},
			{Properties: []model.Property{{Name: "name", Type: "string"}}},
			{Filter: "name <> 'a'"},
			{Filter: "name <> 'a'", Properties: []model.Property{{Name: "name", Type: "string"}}},
			{IDColumn: "name"},
		} {
			t.Run(fmt.Sprint(name, layer.Filter, len(layer.Properties), layer.IDColumn), func(t *testing.T) {
				var columns []string
				if len(layer.Properties) > 0 {
					columns = []string{"name"}
				}
				stream := streamOf(content, columns...)
				var want, got []Fingerprint
				d, _ := testDriver(t, map[string]string{"file": content})
				served := open(t, d, "file").(*source)
				var where *cql.Filter
				var err error
				if layer.Filter != "" {
					where, err = cql.ParseText(layer.Filter, cql.Schema{Properties: slices.Concat(layer.Properties, served.current.Load().Columns())})
				}
				if err != nil {
					if err := stream.Each(t.Context(), &layer, nil); !errors.Is(err, ErrFilter) {
						t.Fatalf("it is not served, and streamed: %v", err)
					}
					return
				}
				for _, feature := range collect(t, served, &layer, geo.Query{Limit: 10_000, Where: where}) {
					own, err := stream.Prints.Of([]byte(feature))
					if err != nil {
						t.Fatal(err)
					}
					want = append(want, own)
				}
				err = stream.Each(t.Context(), &layer, func(f Feature) error {
					if !f.Hidden {
						got = append(got, f.Fingerprint)
					}
					return nil
				})
				if err != nil {
					t.Fatal(err)
				}
				for i := range got { // where the file has no id, the source makes one up
					if got[i].ID == [2]uint64{} && i < len(want) {
						want[i].ID = got[i].ID
					}
				}
				if !cmp.Equal(got, want) {
					t.Errorf("%d features are streamed, not the %d that are served", len(got), len(want))
				}
			})
		}
	}
}

// What a data source refuses is refused with the same reason.
func TestStreamRefusesWhatIsNotServed(t *testing.T) {
	for _, content := range []string{
		"", "[]", "{", `{"type":"FeatureCollection"}`, `{"type":"FeatureCollection","features":[1]}`, `{"type":"FeatureCollection","features":[}`,
		`{"type":"FeatureCollection","features":[],"features":[]}`, "{\"type\":\"FeatureCollection\",\"features\":[{\"type\":\"Feature\",\"id\":\"M\xfcller\"}]}",
		`{"type":"FeatureCollection","features":[]} x`, `{"type":"FeatureCollection","features":[{"type":"Feature" "id":1}]}`,
	} {
		_, want := decode(t, []byte(content))
		reason, _, _ := strings.Cut(withoutPath(want).Error(), "`") // a command names the file
		if got := streamOf(content).Each(t.Context(), &model.Layer{}, func(Feature) error { return nil }); got == nil || !strings.HasPrefix(got.Error(), reason) {
			t.Errorf("%.60s: %v, not %v", content, got, want)
		}
	}
}

func TestFingerprints(t *testing.T) {
	feature := func(id, geometry, properties string) string {
		return `{"type":"Feature","id":` + id + `,"geometry":` + geometry + `,"properties":` + properties + `}`
	}
	const place = `{"type":"Point","coordinates":[7.5,47]}`
	for _, test := range []struct {
		name, a, b string
		same       string // the parts that are the same
		columns    []string
	}{
		{"order, spaces and escapes", feature("5", place, `{"a":1,"b":"é"}`), feature(`"5"`, `{ "coordinates": [7.50, 47.0], "type": "Point" }`, `{"b":"\u00e9", "a":1e0}`), "id geometry properties", nil},
		{"null and missing", feature("null", "null", `{"a":null}`), `{"type":"Feature"}`, "id geometry properties", nil},
		{"text and number", feature("1", place, `{"a":1}`), feature("1", place, `{"a":"1"}`), "id geometry", nil},
		{"text and truth", feature("1", place, `{"a":true}`), feature("1", place, `{"a":"true"}`), "id geometry", nil},
		{"long numbers", feature("1", place, `{"a":12345678901234567}`), feature("1", place, `{"a":12345678901234568}`), "id geometry", nil},
		{"values that changed places", feature("1", place, `{"a":1,"b":2}`), feature("1", place, `{"a":2,"b":1}`), "id geometry", nil},
		{"lists in another order", feature("1", `{"type":"Point","coordinates":[1,2]}`, `{"a":[1,2]}`), feature("1", `{"type":"Point","coordinates":[2,1]}`, `{"a":[2,1]}`), "id", nil},
		{"empty lists and objects", feature("1", place, `{"a":[]}`), feature("1", place, `{"a":{}}`), "id geometry", nil},
		{"hidden columns", feature("1", place, `{"a":1,"secret":2}`), feature("2", place, `{"a":1,"secret":3}`), "geometry properties", []string{"a"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			prints := NewFingerprints(test.columns)
			a, err := prints.Of([]byte(test.a))
			if err != nil {
				t.Fatal(err)
			}
			b, err := prints.Of([]byte(test.b))
			if err != nil {
				t.Fatal(err)
			}
			var same []string
			for part, equal := range map[string]bool{"id": a.ID == b.ID, "geometry": a.Geometry == b.Geometry, "properties": a.Properties == b.Properties} {
				if equal {
					same = append(same, part)
				}
			}
			slices.Sort(same)
			want := strings.Fields(test.same)
			slices.Sort(want)
			if !slices.Equal(same, want) {
				t.Errorf("the same are %v, not %v", same, want)
			}
		})
	}
}

func FuzzStream(f *testing.F) {
	for _, seed := range []string{cities, "{}", "\x1e{}", `{"type":"FeatureCollection","features":[{}]}`, "\ufeff"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, content string) {
		whole, want := decode(t, []byte(content))
		features := 0
		got := streamOf(content).Each(t.Context(), &model.Layer{}, func(Feature) error { features++; return nil })
		if (got == nil) != (want == nil) || (want == nil && features != whole.Len()) {
			t.Errorf("%d features, %v, but the file is served: %v", features, got, want)
		}
	})
}

// A file with a damaged character is streamed exactly if it is served, and refused with the same reason.
func TestStreamsOfDamagedFiles(t *testing.T) {
	const content = `{"type":"FeatureCollection","features":[{"type":"Feature","id":1,"geometry":null,"properties":{"a":1}}]}`
	for i := range content {
		damaged := content[:i] + ";" + content[i+1:]
		_, want := decode(t, []byte(damaged))
		got := streamOf(damaged).Each(t.Context(), &model.Layer{}, func(Feature) error { return nil })
		if (got == nil) != (want == nil) || (got != nil && got.Error() != withoutPath(want).Error()) {
			t.Errorf("%s: %v, not %v", damaged, got, want)
		}
	}
}
