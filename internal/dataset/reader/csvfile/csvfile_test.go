package csvfile

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

func read(t testing.TB, text string, options reader.Options) *readertest.Result {
	t.Helper()
	return readertest.Read(t, Read, reader.Input{File: readertest.File("a.csv", text), Options: options})
}

const clean = "name,zip,depth,lon,lat\nMühle,01061,1.5,13.7,51.05\nNA,10115,,-3,4.25\n"

func inUTF16(order binary.AppendByteOrder, text string) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}

func savedForms() map[string][2]string {
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(clean) }
	return map[string][2]string{
		"clean":               {clean},
		"semicolons":          {with(",", ";")},
		"decimal commas":      {with(",", ";", ".", ",")},
		"quoted commas":       {with("1.5", `"1,5"`, "13.7", `"13,7"`, "51.05", `"51,05"`, "4.25", `"4,250"`)},
		"pipes":               {with(",", "|")},
		"blanks":              {with(",", ", ")},
		"all quoted":          {`"` + strings.TrimSuffix(with(",", `","`, "\n", "\"\n\""), "\n\"")},
		"Windows":             {"\ufeff" + with("\n", "\r\n") + "\x1a"},
		"old Mac":             {with("\n", "\r")},
		"Unicode text":        {inUTF16(binary.LittleEndian, "\ufeff"+with(",", "\t"))},
		"UTF-16 with no mark": {inUTF16(binary.BigEndian, clean)},
		"windows-1252":        {with("ü", "\xfc"), "read as windows-1252"},
		"title":               {"Wells; 2030\nlon,lat\n,,,,\n" + clean, "columns are in line 4"},
		"footer":              {clean + "Source: the town\n", "line 4: left out"},
		"empty rows":          {with("\n", ",,\n\n,,,,\n")},
		"empty first column":  {"," + with("\n", "\n,")},
		"joined files":        {with("NA,", "\ufeffname,zip,depth,lon,lat\nNA,")},
		"R":                   {with(",,", ",NA,")},
		"typed coordinates":   {with("13.7", "13.70° ", "-3", "3 W", "4.25", `4°15'00"N`)},
	}
}

func TestSavedFormsGiveTheSameFeatures(t *testing.T) {
	for name, form := range savedForms() {
		t.Run(name, func(t *testing.T) {
			got := read(t, form[0], reader.Options{})
			got.Says(form[1])
			want := []string{
				`{"name":"Mühle","zip":"01061","depth":1.5,"lon":13.7,"lat":51.05}`, `{"name":"NA","zip":"10115","depth":null,"lon":-3,"lat":4.25}`,
				"Point [13.7,51.05]", "Point [-3,4.25]",
			}
			if all := append(got.Properties, got.Geometries...); !slices.Equal(all, want) {
				t.Errorf("got %q", all)
			}
		})
	}
}

func TestTypesOfColumns(t *testing.T) {
	for _, c := range []struct{ values, x, listed, want, says string }{
		{"1 -20", "1.5", "", "integer 1 -20", ""},
		{"1 2.50 1e-3", "1.5", "", "number 1 2.5 0.001", ""},
		{"1 x NA", "1.5", "", `string "1" "x" "NA"`, ""},
		{"+4930 1", "1.5", "", `string "+4930" "1"`, ""},
		{"12E3 1", "1.5", "", `string "12E3" "1"`, ""},
		{"12345678901234567890", "1.5", "", `string "12345678901234567890"`, ""},
		{"TRUE false", "1.5", "", "boolean true false", ""},
		{"2030/01/02 31.12.2030", "1.5", "", `date "2030-01-02" "2030-12-31"`, ""},
		{"2030-02-30", "1.5", "", `string "2030-02-30"`, ""},
		{"01/02/2030", "1.5", "", `string "01/02/2030"`, ""},
		{"20300102", "1.5", "", "integer 20300102", ""},
		{"2030-01-02 2030-01-02T03:04+01:00", "1.5", "", `datetime "2030-01-02T00:00:00Z" "2030-01-02T03:04:00+01:00"`, ""},
		{"1.234", "1.5", "", "number 1.234", ""},
		{"1,234", "1,5", "", "number 1.234", ""},
		{"1.234 2.000,5", "1,5", "", "number 1234 2000.5", ""},
		{"1.234", "1,5", "", `string "1.234"`, `line 2: column "v" is read as text`},
		{"1,234", "1.5", "", `string "1,234"`, `line 2: column "v" is read as text`},
		{"1.234", "1,5", "integer", "integer 1234", ""},
		{"007 3.0", "1.5", "integer", "integer 7 3", ""},
		{"1.50", "1.5", "string", `string "1.50"`, ""},
		{"1,234", "1.5", "number", "", "error: line 2: the separator in"},
		{"1.234 1,5", "1.5", "number", "", "error: line 2: the separator in"},
		{"1.5 1,234", "1,5", "number", "", "error: line 3: the separator in"},
		{"1.234 1,5", "1.5", "", `string "1.234" "1,5"`, "is read as text"},
		{"1 1.5", "1.5", "integer", "", `error: line 3: the value of column "v" does not fit`},
		{"01/02/2030", "1.5", "date", "", "error: honua layer add --update"},
	} {
		t.Run(c.values, func(t *testing.T) {
			got := read(t, "v;x;y\n"+strings.ReplaceAll(c.values+" ", " ", ";"+c.x+";2\n"), reader.Options{Types: map[string]string{"v": c.listed}})
			got.Says(c.says)
			if got.Err != nil {
				return
			}
			text := got.Columns[0].Type
			for _, properties := range got.Properties {
				text += " " + strings.TrimSuffix(strings.TrimPrefix(properties, `{"v":`), `,"x":1.5,"y":2}`)
			}
			if text != c.want {
				t.Errorf("got %s, want %s", text, c.want)
			}
		})
	}
}

func TestGeometriesAndRefusals(t *testing.T) {
	type o = reader.Options
	for _, c := range []struct {
		text       string
		options    o
		want, says string
	}{
		{"Ylat,Xlong,long_jump_areas\n2,1,9", o{}, "Point [1,2]", ""},
		{"緯度,経度\n2,1", o{}, "Point [1,2]", ""},
		{"decimalLatitude,decimalLongitude,shape\n2,1,round", o{}, "Point [1,2]", ""},
		{"dme_lon,dme_lat,longitude_deg,latitude_deg\n8,9,1,2", o{}, "Point [1,2]", `not from "dme_lon"`},
		{"X,Y,lon,lat\n800,900,1,2", o{}, "Point [1,2]", `not from "X"`},
		{"X,Y,lon,lat\n800,900,1,2", o{SRID: 3857}, "Point [800,900]", `not from "lon"`},
		{"from_x,from_y,to_x,to_y\n1,2,3,4", o{}, "", "error: line 1: the geometry can be in"},
		{"from_x,from_y,to_x,to_y\n1,2,3,4", o{X: "TO_X", Y: "to_y"}, "Point [3,4]", ""},
		{"x,y\n1,2", o{X: "a", Y: "y"}, "", `error: no column "a", which x names; its columns are "x", "y"`},
		{"x;y\n1;2", o{Delimiter: ","}, "", "error: set delimiter"},
		{"secret,1.5,2.5\nb,3,4", o{}, "", "error: the first row must have the names"},
		{"secret,POINT(1 2)\nb,POINT(3 4)", o{}, "", "error: the first row must have the names"},
		{"n,outline\na,\"LINESTRING(1 2,3 4)\"\nb,POINT(", o{}, "LineString [[1,2],[3,4]];", "line 3: its geometry"},
		{"geom\n0101000020E6100000000000000000F03F0000000000000040", o{}, "Point [1,2]", ""},
		{"n,x,y\n\"a\nb\",1,2\nc,NA,", o{}, "Point [1,2];", "line 4: no position"},
		{"x,y\n1,2\n1 3,2 4", o{Types: map[string]string{"x": "number"}}, "Point [1,2];", "line 3: its geometry"},
		{"x,y\nhere,there", o{}, "", "error: line 2: no row has a position"},
		{"lon,lat\n35,135", o{}, "", "error: swapped"},
		{"Easting,Northing\n530000,180000", o{}, "", "error: set srid"},
		{"x;y\n530.000;180.000,5", o{SRID: 27700}, "Point [530000,180000.5]", ""},
		{"x;y\n530,000;180,000", o{SRID: 27700}, "", "error: thousands or decimals"},
		{"x,y\n1,5,2,5", o{}, "", "error: line 2 has 4 cells"},
		{"x,y,n\n1,2", o{}, "Point [1,2]", "line 2: fewer cells"},
		{"x,y,n,N\n1,2,5\" pipe,\"The\" Inn", o{}, "Point [1,2]", `read as "N_2"`},
		{"x,y,n\n1,2,\"a\n3,4,b", o{}, "", "error: line 2: a quote is never closed"},
		{"x,y,n\n1,2,\"a\n3,4,\"b\"", o{}, "", "error: line 2: a quote is not closed"},
		{"x,y\n<<<<<<< HEAD\n1,2", o{}, "", "error: line 2 has a mark of an unfinished merge"},
		{"x,y,n\n1,2,\x93\x8c\x8b\x9e", o{Dialect: dialects.Newest}, "", "error: line 2 is not UTF-8"},
		{"x,y,n\n1,2,\x93\x8c\x8b\x9e", o{Encoding: "cp932"}, "Point [1,2]", ""},
		{"x,y,n\n1,2,\xff", o{Encoding: "cp932"}, "", "error: line 2 is not shift_jis"},
		{"x,y,n\n1,2,Wroc\xb3aw", o{Dialect: dialects.Newest}, "", "error: set encoding"},
		{"x,y,n\n1,2,ü\n1,2,\xfc", o{Dialect: dialects.Newest}, "", "error: line 3 is not UTF-8"},
		{"x,y,n\n1,2,\xfc", o{Encoding: "utf-8"}, "", "error: line 2 is not UTF-8"},
		{"x,y,n\n1,2,ü", o{Encoding: "latin1"}, "Point [1,2]", "read as UTF-8"},
		{"x,y" + strings.Repeat(",a", 2000), o{}, "", "error: the limit is 2000"},
		{"x,y\n1" + strings.Repeat(",", maxCells), o{}, "", "error: line 2 has more than"},
		{"x,y\n1,\"" + strings.Repeat("a", maxRowBytes), o{X: "x", Y: "y", Delimiter: ","}, "", "error: line 2: the row is longer"},
		{"n,x,y\nTotal,1,2\nTotal,１．５,2", o{}, "Point [1,2];Point [1.5,2]", "line 3: the last row looks like a sum"},
		{"x,y\n", o{}, "", ""},
		{"", o{}, "", "error: it is empty"},
	} {
		t.Run(c.text[:min(len(c.text), 40)], func(t *testing.T) {
			got := read(t, c.text, c.options)
			got.Says(c.says)
			if strings.Join(got.Geometries, ";") != c.want || strings.Contains(fmt.Sprint(got.Err), "secret") {
				t.Errorf("got %q, %v; want %s", got.Geometries, got.Err, c.want)
			}
		})
	}
}

func FuzzRead(f *testing.F) {
	for _, form := range savedForms() {
		f.Add(form[0], false)
	}
	f.Add("wkt;d;n\n\"POLYGON((0 0,1 0,1 1))\";2030-01-02 03:04;1.234,5e3", true)
	f.Fuzz(func(t *testing.T, text string, projected bool) {
		options := reader.Options{SRID: map[bool]int{true: 3857}[projected]}
		first := read(t, text, options)
		if first.Err != nil {
			return
		}
		// A layer that lists the detected types serves the same.
		options.Types = map[string]string{}
		for _, column := range first.Columns {
			options.Types[column.Name] = column.Type
		}
		if again := read(t, text, options); again.Err != nil || !slices.Equal(again.Properties, first.Properties) {
			t.Errorf("detected %q, listed %q, %v", first.Properties, again.Properties, again.Err)
		}
	})
}
