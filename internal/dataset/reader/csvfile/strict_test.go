package csvfile

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

func readStrictly(t *testing.T, text, csvt string, options reader.Options) *readertest.Result {
	t.Helper()
	options.Dialect = model.Dialect(5)
	in := reader.Input{File: readertest.File("a.csv", text), Options: options}
	if csvt != "" {
		in.Sidecars = map[string]reader.File{".csvt": readertest.File("a.csvt", csvt)}
	}
	return readertest.Read(t, Read, in)
}

// valuesOf returns the values of the column v, which is the first one.
func valuesOf(r *readertest.Result) string {
	var values []string
	for _, properties := range r.Properties {
		value, _, _ := strings.Cut(strings.TrimPrefix(properties, `{"v":`), `,"l`)
		values = append(values, strings.TrimSuffix(value, "}"))
	}
	return strings.Join(values, " ")
}

func TestSavedFormsGiveTheSameFeaturesInEveryDialect(t *testing.T) {
	want := read(t, clean, reader.Options{})
	for name, form := range savedForms() {
		got := readStrictly(t, form[0], "", reader.Options{})
		got.Says(form[1])
		if strings.Join(got.Properties, "") != strings.Join(want.Properties, "") || strings.Join(got.Geometries, "") != strings.Join(want.Geometries, "") {
			t.Errorf("%s: %q at %q", name, got.Properties, got.Geometries)
		}
	}
}

func TestNumbersNeverChangeAValue(t *testing.T) {
	const refused = `error: line 3: the value of column "v" does not fit the listed type`
	for _, test := range []struct {
		delimiter, values, listed, csvt string
		want, says                      string
		before                          string // what 0.4.0 serves, and its dialect still does
	}{
		{",", `950|01067`, "integer", "", "", refused, "950 1067"},
		{",", `950|+493511234`, "integer", "", "", refused, "950 493511234"},
		{",", `950|"101,102"`, "integer", "", "", refused, "950 101102"},
		{",", `1.5|"101,102"`, "number", "", "", refused, "1.5 101102"},
		{",", `950|"1,5"`, "number", "", "", refused, "950 1.5"},
		{";", `950|2.000`, "integer", "", "", refused, "950 2"},
		{",", `950|2.000`, "integer", "", "", refused, "950 2"},
		{",", `12.1|12.10`, "number", "", "", refused, "12.1 12.1"},
		{",", `12.1|12.10`, "", "", `"12.1" "12.10"`, "is read as text", "12.1 12.1"},
		{";", `1.234|12.500|950`, "", "", `"1.234" "12.500" "950"`, "is read as text", "1.234 12.5 950"},
		{";", `1.234|12.5`, "", "", "1.234 12.5", "", "1.234 12.5"},
		{",", `3|3.0|12.10|12.2`, "number", "", "3 3 12.1 12.2", "", "3 3 12.1 12.2"},
		{",", `950|2.0|NA`, "integer", "", "950 2 null", "", "950 2 null"},
		{",", `"1,234.5"|"2,000"`, "number", "", "1234.5 2000", "", "1234.5 2000"},
		{",", `12.10|12.3`, "", "String(5),Real,Real", `"12.10" "12.3"`, "", ""},
		{",", `12.1|12.10`, "", `"Real(8.2)","Real","Real"` + "\r\n", "12.1 12.1", "", ""},
		{",", `950|"2,000"`, "", "Integer,CoordY,CoordX", "950 2000", "", ""},
		{",", `1|0`, "", "Integer(Boolean),Real,Real", "true false", "", ""},
		{",", `950|01067`, "string", "Integer,Real,Real", `"950" "01067"`, "", ""},
		{",", `950|01067`, "", "Integer,Real,Real", "", "error: that the .csvt declares", ""},
		{",", `950`, "integer", "String,Real,Real", "", "error: honua layer add --update", ""},
		{",", `950`, "", "String,Real", "", "error: has 2 types, but line 1 names 3", ""},
		{",", `950`, "", "Text,Real,Real", "", "error: type 1 of its .csvt is unknown", ""},
	} {
		t.Run(test.values+test.listed+test.csvt, func(t *testing.T) {
			position := strings.ReplaceAll(",48.1,11.5\n", ",", test.delimiter)
			text := strings.ReplaceAll("v,lat,lon\n", ",", test.delimiter) + strings.ReplaceAll(test.values, "|", position) + position
			options := reader.Options{Dialect: model.Dialect(4), Types: map[string]string{"v": test.listed}}
			got := readStrictly(t, text, test.csvt, options)
			got.Says(test.says)
			if got.Err == nil && valuesOf(got) != test.want {
				t.Errorf("got %s, want %s", valuesOf(got), test.want)
			}
			if before := valuesOf(read(t, text, options)); test.csvt == "" && before != test.before {
				t.Errorf("the earlier dialect gives %s, want %s", before, test.before)
			}
		})
	}
}

func TestListAmongIntegersInAFileWithDecimalCommas(t *testing.T) {
	for _, test := range []struct{ values, listed, want, says string }{
		{"950|101,102", "", `"950" "101,102"`, `line 3: column "v" is read as text`},
		{"950|101,102", "number", "950 101.102", ""},
		{"950|101,102|2,5", "", "950 101.102 2.5", ""},
		{"9,500|101,102", "", "9.5 101.102", ""},
	} {
		const position = ";48,1;11,5\n"
		text := "v;lat;lon\n" + strings.ReplaceAll(test.values, "|", position) + position
		got := readStrictly(t, text, "", reader.Options{Types: map[string]string{"v": test.listed}})
		got.Says(test.says)
		if valuesOf(got) != test.want {
			t.Errorf("%s as %q: got %s, want %s", test.values, test.listed, valuesOf(got), test.want)
		}
	}
}

func TestOrdinaryLayouts(t *testing.T) {
	const rows = "18,48.5,2.25\n16,-3.5,120.75\n"
	for name, test := range map[string]struct{ text, says, csvt string }{
		"units":             {"v,lat,lon\n1,degrees_north,degrees_east\n" + rows, "line 2 is left out", ""},
		"only other units":  {"v,lat,lon\npersons,,\n" + rows, "line 2 is left out", ""},
		"tags and units":    {"v,lat,lon\n#capacity,#geo+lat,#geo+lon\n[m],[°],[°]\n" + rows, "line 3 is left out", ""},
		"comment":           {"# Columns: v, lat, lon\n# by the town\nv,lat,lon\n" + rows, "columns are in line 3", ""},
		"one column":        {"v,location\n18,\"48.5, 2.25\"\n16,\"-3.5,120.75\"\n", "read as latitude and longitude", ""},
		"in parentheses":    {"v;place\n18;(48.5, 2.25)\n16;(-3.5, 120.75)\n", "read as latitude and longitude", ""},
		"longitude first":   {"v;lonLat\n18;2,25 48,5\n16;120,75 -3,5\n", "", ""},
		"angles":            {"v;lat_lon\n18;48°30'N 2°15'E\n16;3.5 S, 120.75 E\n", "", ""},
		"spaced angles":     {"v,lat,lon\n18,48 30 00 N,2 15 0 E\n16,3 30 0 S,120:45:00\n", "", ""},
		"marked by a .csvt": {"v,la,lo\n" + rows, "", "Integer,CoordY,CoordX"},
	} {
		t.Run(name, func(t *testing.T) {
			got := readStrictly(t, test.text, test.csvt, reader.Options{})
			got.Says(test.says)
			if valuesOf(got) != "18 16" || strings.Join(got.Geometries, " ") != "Point [2.25,48.5] Point [120.75,-3.5]" {
				t.Errorf("%q at %q", got.Properties, got.Geometries)
			}
		})
	}
	for _, first := range []string{"Mill,,", "Mill,unknown,unknown", "7,,"} {
		if got := readStrictly(t, "v,lat,lon\n"+first+"\nChurch,48.5,2.25\n", "", reader.Options{}); len(got.Properties) != 2 {
			t.Errorf("the feature %s is lost: %s", first, got.Warnings)
		}
	}
	readStrictly(t, "v,place\n1,\"-122.4, 37.8\"\n", "", reader.Options{}).Says("error: rename the column to lon_lat")
	if got := read(t, "v,lat,lon\n#capacity,#geo+lat,#geo+lon\n"+rows, reader.Options{Dialect: model.Dialect(4)}); len(got.Properties) != 3 {
		t.Errorf("the earlier dialect gives %q", got.Properties)
	}
}

func TestUTF8WinsOverTheOptionInStoredVersions(t *testing.T) {
	for _, test := range []struct{ value, encoding, want, says string }{
		{"北京", "gbk", "北京", "read as UTF-8"},
		{"Zürich", "shift_jis", "Zürich", "read as UTF-8"},
		{"Москва", "euc-kr", "Москва", "read as UTF-8"},
		{"北京", "utf-16le", "北京", "not UTF-16"},
		{"\xb1\xb1\xbe\xa9", "gbk", "北京", ""},
		{"\xc4\xa3\xca\xbd", "gbk", "模式", ""},
		{"\xcc\xee\xf1\xea\xe2\xe0", "windows-1252", "Ìîñêâà", ""},
	} {
		got := readStrictly(t, "v,lat,lon\n"+test.value+",1.5,2.5\n", "", reader.Options{Encoding: test.encoding})
		got.Says(test.says)
		if valuesOf(got) != `"`+test.want+`"` {
			t.Errorf("%s in %s is %s", test.want, test.encoding, valuesOf(got))
		}
	}
	if got := valuesOf(read(t, "v,lat,lon\n北京,1.5,2.5\n", reader.Options{Dialect: model.Dialect(4), Encoding: "gbk"})); got != `"鍖椾含"` {
		t.Errorf("the earlier dialect gives %s", got)
	}
}

func TestErrorsQuoteNoRow(t *testing.T) {
	for _, text := range []string{"name;lat;lon\nSecret, Ann;north;east\n", "Secret,Ann,48.85 2.35\n"} {
		got := read(t, text, reader.Options{Delimiter: ",", X: "lon", Y: "lat"})
		if got.Err == nil || strings.Contains(got.Err.Error(), "Secret") {
			t.Errorf("%q: %v", text, got.Err)
		}
	}
}

func TestRowOfDashesIsNoFeatureFromDialect6(t *testing.T) {
	for dialect, want := range map[model.Dialect]string{model.Dialect(5): `"-" "a"`, model.Dialect(6): `"a"`} {
		in := reader.Input{File: readertest.File("a.csv", "v,lat,lon\n-,--,--\na,48.1,11.5\n"), Dialect: dialect}
		if got := valuesOf(readertest.Read(t, Read, in)); got != want {
			t.Errorf("dialect %d: got %s, want %s", dialect, got, want)
		}
	}
}

func TestEncodingIsNeverGuessed(t *testing.T) {
	for _, test := range []struct{ text, encoding, want, says string }{
		{"v,lat,lon\nAjdov\x9a\xe8ina,1,2\n", "", "", "error: line 2 is not UTF-8; save the file as UTF-8, or set encoding"},
		{"v,lat,lon\nAjdov\x9a\xe8ina,1,2\n", "windows-1250", `"Ajdovščina"`, ""},
		{"\ufeffv,lat,lon\nAjdovščina,1,2\n", "windows-1250", `"Ajdovščina"`, ""},
		{"v,lat,lon\nZürich,1,2\n", "windows-1252", `"ZÃ¼rich"`, ""},
		{inUTF16(binary.BigEndian, "v,lat,lon\na,1,2\n"), "", "", "error: utf-16be"},
		{inUTF16(binary.BigEndian, "v,lat,lon\na,1,2\n"), "utf-16be", `"a"`, ""},
	} {
		got := read(t, test.text, reader.Options{Dialect: dialects.DeclaredText, Encoding: test.encoding})
		got.Says(test.says)
		if valuesOf(got) != test.want || strings.Contains(fmt.Sprint(got.Err), "Ajdov") {
			t.Errorf("%q as %q: got %s, %v", test.text, test.encoding, valuesOf(got), got.Err)
		}
	}
}

func TestDecimalsKeepTheirDigitsFromDialect13(t *testing.T) {
	const text = "v,lat,lon\n12345678901234567.89,1,2\n0.1000000000000000055511,1,2\n2.500000000000000000000,1,2\n1e-3,1,2\n"
	for dialect, want := range map[model.Dialect]string{
		12: "12345678901234568 0.1 2.5 0.001",
		13: "12345678901234567.89 0.1000000000000000055511 2.5 0.001",
	} {
		if got := valuesOf(read(t, text, reader.Options{Dialect: dialect})); got != want {
			t.Errorf("dialect %d: got %s, want %s", dialect, got, want)
		}
	}
}
