package jsonfile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

func readText(t testing.TB, text string, options reader.Options) *readertest.Result {
	options.Dialect = cmp.Or(options.Dialect, model.NewestDialect)
	return readertest.Read(t, ReadRecords, reader.Input{File: readertest.File("a.json", text), Options: options})
}

// recordCase has a file, its features as "ID GEOMETRY PROPERTIES", the detected options, and a warning or an error.
type recordCase struct {
	text                     string
	options                  reader.Options
	features, detected, says string
}

func recordCases() map[string]recordCase {
	type o = reader.Options
	const stop = `{"n":1,"lon":4.5,"lat":52}`
	const point = `Point [4.5,52] `
	const (
		axes    = "map[x:lon y:lat]"
		inStops = "map[records:stops x:lon y:lat]"
	)
	stored := o{Dialect: dialects.StatedAxes - 1}
	return map[string]recordCase{
		"array":             {"[ " + stop + " ]", o{}, point + stop, axes, ""},
		"byte order mark":   {"\ufeff[" + stop + "]", o{}, point + stop, axes, ""},
		"one record":        {stop, o{}, point + stop, axes, ""},
		"lines":             {stop + "\n" + stop + "\n", o{}, point + stop + "|" + point + stop, axes, ""},
		"empty":             {"[]", o{}, "", "map[]", ""},
		"wrapped":           {`{"tags":["a"],"centre":{"lon":1,"lat":2},"n":2,"stops":[` + stop + `]}`, o{}, point + stop, inStops, "has coordinates too"},
		"wrapped twice":     {`{"a.b":{"c":[` + stop + `]}}`, o{}, point + stop, "map[records:a.b.c x:lon y:lat]", ""},
		"keyed":             {`{"a":` + stop + `,"b":` + stop + `}`, o{}, `"a" ` + point + stop + `|"b" ` + point + stop, axes, ""},
		"keyed and wrapped": {`{"stops":{"a":` + stop + `}}`, o{}, `"a" ` + point + stop, inStops, ""},
		"keyed with a date": {`{"a":` + stop + `,"at":1,"b":` + stop + `}`, o{}, `"a" ` + point + stop + `|"b" ` + point + stop, axes, "1 member is left out"},
		"lists in records": {
			`{"a":{"lon":1,"lat":2,"gates":[` + stop + `]},"b":` + stop + `}`, o{},
			`"a" Point [1,2] {"lon":1,"lat":2,"gates":[` + stop + `]}|"b" ` + point + stop, axes, "",
		},
		"nested":          {`[{"at":{"Lng":"4,5","Lat":"52"}}]`, o{}, point + `{"at":{"Lng":"4,5","Lat":"52"}}`, "map[x:at.Lng y:at.Lat]", ""},
		"wkt":             {`[{"n":1,"wkt":"POINT(4.5 52)"}]`, o{}, point + `{"n":1}`, "map[wkt:wkt]", ""},
		"named pair":      {`[{"latLng":[52,4.5]}]`, o{}, point + `{"latLng":[52,4.5]}`, "map[x:latLng.1 y:latLng.0]", ""},
		"stored array":    {`[{"coordinates":[4.5,52]}]`, stored, point + `{"coordinates":[4.5,52]}`, "map[x:coordinates.0 y:coordinates.1]", "x before y"},
		"pair in Asia":    {`[{"loc":[139.5,35]}]`, o{}, `Point [139.5,35] {"loc":[139.5,35]}`, "map[x:loc.0 y:loc.1]", ""},
		"stored text":     {`[{"gps":"52, 4.5"}]`, stored, point + `{}`, "map[wkt:gps]", "y before x"},
		"options":         {`{"s":[{"a":4.5,"b":52}]}`, o{Records: "s", X: "A", Y: "b"}, point + `{"a":4.5,"b":52}`, "map[]", ""},
		"stored option":   {`[{"p":[52,4.5]}]`, o{WKT: "p", Dialect: stored.Dialect}, point + `{}`, "map[]", ""},
		"element option":  {`[{"p":[52,4.5]}]`, o{X: "p.1", Y: "p.0"}, point + `{"p":[52,4.5]}`, "map[]", ""},
		"named and empty": {`{"stops":[]}`, o{Records: "stops", X: "lon", Y: "lat"}, "", "map[]", ""},
		"no position":     {"[" + stop + `,{"lon":null}]`, o{}, point + stop + `|{"lon":null}`, axes, "1 record has no position"},
		"bad position":    {"[" + stop + `,{"lon":"east","lat":1}]`, o{}, point + stop + `|{"lon":"east","lat":1}`, axes, `"lon" and "lat" cannot be read`},
		"no object":       {"[" + stop + `,7]`, o{}, point + stop + "|", axes, "it is a number"},

		"several lists":   {text: `{"b":[` + stop + `],"a":{"c":[` + stop + `]}}`, says: `error: set records (--records) to one of "a.c", "b"`},
		"two geometries":  {text: `[{"a_lon":1,"a_lat":2,"b_lon":3,"b_lat":4}]`, says: `error: can be in "a_lon" and "a_lat", or in "b_lon"`},
		"open array":      {text: `[{"coordinates":[4.5,52]}]`, says: "error: --x coordinates.0 --y coordinates.1 reads the longitude first"},
		"open text":       {text: `[{"gps":"52, 4.5"}]`, says: "error: --x gps.1 --y gps.0 the latitude"},
		"open option":     {text: `[{"p":[52,4.5]}]`, options: o{WKT: "p"}, says: "error: say which coordinate comes first"},
		"pixels":          {text: `[{"x":10,"y":20}]`, says: "error: no records with coordinates"},
		"translations":    {text: `{"lat":"Latitude","lon":"Longitude"}`, says: "error: no records with coordinates"},
		"wrong path":      {text: `{"a":[` + stop + `]}`, options: o{Records: "b"}, says: `error: no records at "b"`},
		"wrong member":    {text: `{"a":[` + stop + `]}`, options: o{Records: "a", X: "lon", Y: "y"}, says: `error: no record has "lon" and "y"`},
		"stray comma":     {text: "[\n" + stop + ",\n]", says: "error: not valid JSON: line 3, column 1: invalid character ']'"},
		"cut off":         {text: `{"a":[` + stop, says: "error: line 1, column 32: unexpected end"},
		"merge":           {text: "[\n<<<<<<< HEAD\n", says: "error: line 2 has a mark of an unfinished merge"},
		"latin-1":         {text: "[\n{\"n\":\"\xe9\"}]", says: "error: line 2 is not valid UTF-8"},
		"after the array": {text: "[" + stop + "]\n]", says: "error: line 2"},
		"too deep":        {text: strings.Repeat(`{"a":`, maxDepth+1), says: "error: exceeded max depth"},
	}
}

func TestReadRecords(t *testing.T) {
	for name, c := range recordCases() {
		t.Run(name, func(t *testing.T) {
			got := readText(t, c.text, c.options)
			got.Says(c.says)
			if got.Err != nil {
				return
			}
			var features []string
			for i, properties := range got.Properties {
				features = append(features, strings.TrimSpace(got.IDs[i]+" "+got.Geometries[i]+" "+properties))
			}
			text := strings.Join(features, "|")
			detected := fmt.Sprint(got.Detected)
			if text != c.features || detected != c.detected {
				t.Errorf("got %s with %s, want %s with %s", text, detected, c.features, c.detected)
			}
		})
	}
}

func TestRecordsBeyondTheSampleAreReadAndChecked(t *testing.T) {
	const count = 3 * sampleRecords
	var elements, members []string
	for i := range count {
		elements = append(elements, fmt.Sprintf(`{"lon":4.%d,"lat":52}`, i+1))
		members = append(members, fmt.Sprintf(`"%d":%s`, i, elements[i]))
	}
	list := "[" + strings.Join(elements, ",\n") + "]"
	object := "{" + strings.Join(members, ",\n") + "}"
	for _, text := range []string{list, object, strings.Join(elements, "\n"), `{"a":` + list + `,"z":1}`, `{"a":` + object + `,"z":1}`} {
		if got := readText(t, text, reader.Options{}); len(got.Properties) != count || got.Err != nil {
			t.Errorf("%.20s: got %d records: %v", text, len(got.Properties), got.Err)
		}
		readText(t, text+"\n?", reader.Options{}).Says(fmt.Sprintf("error: line %d,", count+1))
	}
	readText(t, `{"a":`+object+`,"b":`+list+`}`, reader.Options{}).Says(`error: one of "a", "b"`)
}

// Each member's path would be a copy of the long name. readertest fails the test for such allocations.
func TestLongNameAboveManyMembersTakesLittleMemory(t *testing.T) {
	object := `{"` + strings.Repeat("n", 200_000) + `":{` + strings.Repeat(`"a":1,`, 30_000) + `"b":1}}`
	for _, text := range []string{object, "[" + object + "]"} {
		readText(t, text, reader.Options{}).Says("error: no records with coordinates")
	}
}

func FuzzReadRecords(f *testing.F) {
	for _, c := range recordCases() {
		f.Add(c.text, c.options.Records, c.options.WKT)
	}
	f.Fuzz(func(t *testing.T, text, records, wkt string) {
		got := readText(t, text, reader.Options{Records: records, WKT: wkt})
		var elements []json.RawMessage
		if json.Unmarshal([]byte(text), &elements) == nil && got.Err == nil && len(got.Properties) != len(elements) {
			t.Errorf("got %d records of %d", len(got.Properties), len(elements))
		}
	})
}
