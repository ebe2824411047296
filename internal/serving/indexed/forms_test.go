package indexed

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// The same features are read from every form in which programs write them.
func TestFormsOfFiles(t *testing.T) {
	const (
		first  = `{"type": "Feature", "id": 1, "geometry": {"type": "Point", "coordinates": [7, 51]}, "properties": {"name": "Kö\"ln NaN", "n": null}}`
		second = `{"type": "Feature", "id": 2, "geometry": null, "properties": {"name": "-", "n": -3}}`
	)
	wide := func(text string, order binary.AppendByteOrder) string {
		content := order.AppendUint16(nil, 0xfeff)
		for _, unit := range utf16.Encode([]rune(text)) {
			content = order.AppendUint16(content, unit)
		}
		return string(content)
	}
	collection := `{"type": "FeatureCollection", "features": [` + first + `, ` + second + `]}`
	want := query(t, collection)
	if len(want) != 2 {
		t.Fatal(want)
	}
	for name, content := range map[string]string{
		"one a line":                  first + "\n" + second + "\n",
		"behind separators":           "\x1e" + first + "\n\x1e" + second + "\n",
		"Python's NaN":                strings.Replace(collection, `"n": null`, `"n": NaN`, 1),
		"Python's infinity":           strings.Replace(collection, `"n": null`, `"n": -Infinity`, 1),
		"PowerShell's UTF-16":         wide(collection, binary.LittleEndian),
		"UTF-16, the other way round": wide(collection, binary.BigEndian),
	} {
		if got := query(t, content); strings.Join(got, "\n") != strings.Join(want, "\n") {
			t.Errorf("%s: %q", name, got)
		}
	}
	if got := query(t, first); len(got) != 1 || got[0] != want[0] {
		t.Errorf("a single feature: %q", got)
	}
	if got := query(t, `{"type": "Point", "coordinates": [7, 51]}`); len(got) != 1 || !strings.Contains(got[0], `"geometry":{"type":"Point","coordinates":[7,51]},"properties":null`) {
		t.Errorf("a single geometry: %q", got)
	}
	moved := strings.Replace(first, `"id"`, `"crs": {"type": "name", "properties": {"name": "urn:ogc:def:crs:EPSG::3857"}}, "id"`, 1)
	if got := query(t, moved); len(got) != 1 || strings.Contains(got[0], "[7,51]") {
		t.Errorf("the reference system of a single feature is ignored: %q", got)
	}
	for content, want := range map[string]string{
		first + "\n" + `{"type": "Feature"`: "line 2, column 1",
		"{\n\"a\": \"K\xf6ln\"}":            "line 2 is not valid UTF-8 but in another encoding",
		"1 2":                               "line 1, column 3",
	} {
		if _, err := decode(t, []byte(content)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v; want %s", content, err, want)
		}
	}
}

func query(t *testing.T, content string) (features []string) {
	t.Helper()
	d, err := decode(t, []byte(content))
	if err != nil {
		t.Errorf("%.40q: %v", content, err)
		return nil
	}
	_, err = d.Query(t.Context(), &model.Layer{}, geo.Query{Limit: 10}, func(feature []byte) error {
		features = append(features, string(feature))
		return nil
	})
	if err != nil {
		t.Error(err)
	}
	return features
}
