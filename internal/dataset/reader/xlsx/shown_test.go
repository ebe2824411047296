package xlsx

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

// test/workbooks compares many more formats with LibreOffice. `stored` is what 0.13.0 served.
func TestCellsGiveWhatExcelShowsExceptInStoredVersions(t *testing.T) {
	type raw = workbook.Raw
	const japanese = `[<=999]000;[<=9999]000\-00;000\-0000`
	iso := func(text, format string) any { return workbook.Formatted{ISO: text, Format: format} }
	for name, test := range map[string]struct {
		values        []any
		shown, stored string
	}{
		"conditions": {[]any{formatted(600001, japanese), formatted(60, japanese), formatted(6001, japanese)}, `"060-0001" "060" "060-01"`, `"600001" "060" "6001"`},
		"one zero":   {[]any{formatted(145678901, `0#" "##" "##" "##" "##`)}, `"01 45 67 89 01"`, "145678901"},
		"phone":      {[]any{formatted(2025550100, `[<=9999999]###\-####;\(###\)\ ###\-####`)}, `"(202) 555-0100"`, "2025550100"},
		"two forms":  {[]any{raw(`t="inlineStr"><v>12</v><is><t>12</t></is>`), raw(`t="inlineStr"><is><t>1.</t></is><v>1.0</v>`)}, `"12" "1."`, `"1212" "1.1.0"`},
		"extension":  {[]any{raw(`><v>1</v><extLst><ext><v>2</v></ext></extLst>`)}, "1", "12"},
		"15 digits":  {[]any{7.000000000000001, 0.30000000000000004, 1234567890123456.0}, "7 0.3 1234567890123456", "7.000000000000001 0.30000000000000004 1234567890123456"},
		"exponents":  {[]any{0.00001234, 999999999999999.9}, "0.00001234 1000000000000000", "0.00001234 999999999999999.9"},
		"new error":  {[]any{1, raw(`t="e"><v>#SPILL!</v>`)}, "1 null", `"1" "#SPILL!"`},
		"day 0":      {[]any{formatted(47485, "d/m/y"), formatted(0, "d/m/y")}, `"2030-01-02" null`, `"2030-01-02" "1900-01-00"`},
		"24:00":      {[]any{formatted(1, "h:mm")}, `"00:00:00"`, `"1900-01-01T00:00:00"`},
		"bare unit":  {[]any{formatted(12, "0 m")}, "12", `"1900-01-12"`},
		"named locales": {
			[]any{formatted(47485, `[$-x-sysdate]dddd\,\ mmmm\ dd`), formatted(47486, `[$-ja-JP-x-gannen]ggge"年"m"月"d"日";@`)},
			`"2030-01-02" "2030-01-03"`, `"2030-01-02" "2030-01-03"`,
		},
		"Chinese time": {[]any{formatted(0.75, `上午/下午h"时"mm"分";@`)}, `"18:00:00"`, `"18:00:00"`},
		"strict times": {
			[]any{iso("10:59:59.9999999999984025", "h:mm"), iso("PT0H11M0.000S", "[h]:mm"), iso("1899-12-31T12:00:00", "[h]:mm")},
			`"11:00:00" "00:11:00" "36:00:00"`, `"10:59:59.9999999999984025" "PT0H11M0.000S" "1899-12-31T12:00:00"`,
		},
		"strict dates": {
			[]any{iso("2030-01-02T23:59:59.99999979", "d/m/y h:mm"), iso("1850-03-04T05:06:07Z", "d/m/y h:mm")},
			`"2030-01-03T00:00:00" "1850-03-04T05:06:07Z"`, `"2030-01-02T23:59:59.99999979" "1850-03-04T05:06:07Z"`,
		},
	} {
		book := withValues(test.values...)
		book.Strict = true
		if got := read(t, book.Bytes(), reader.Options{}); got.Err != nil || valuesOf(got) != test.shown {
			t.Errorf("%s: got %s, %v; want %s", name, valuesOf(got), got.Err, test.shown)
		}
		if got := read(t, book.Bytes(), reader.Options{Dialect: dialects.Workbooks}); got.Err != nil || valuesOf(got) != test.stored {
			t.Errorf("%s in a stored version: got %s, %v; want %s", name, valuesOf(got), got.Err, test.stored)
		}
	}
}

func TestTypeOfAColumnFollowsItsFormat(t *testing.T) {
	for format, want := range map[string]string{"0": "integer", "#,##0": "integer", "0.00": "number", "0%": "number", `#,##0.00;\-#,##0.00;"-"`: "number", "00": "string"} {
		if got := read(t, withValues(formatted(0, format), formatted(2, format)).Bytes(), reader.Options{}); got.Columns[0].Type != want {
			t.Errorf("%s: got %s, want %s", format, got.Columns[0].Type, want)
		}
	}
}

func TestListedDateAcceptsOnlyATimeThatNobodySees(t *testing.T) {
	dates := reader.Options{Types: map[string]string{"v": "date"}}
	got := read(t, withValues(formatted(47485, "d/m/y h:mm"), formatted(47485.5, "d/m/y")).Bytes(), dates)
	if valuesOf(got) != `"2030-01-02" "2030-01-02"` {
		t.Errorf("got %s, %v", valuesOf(got), got.Err)
	}
	read(t, withValues(formatted(47485.5, "d/m/y h:mm")).Bytes(), dates).Says("error: does not fit the listed type date")
}

func TestFormatsOfCoordinates(t *testing.T) {
	for _, test := range []struct {
		x, y workbook.Formatted
		srid int
		want string
	}{
		{formatted(512345, `000\ 000`), formatted(5612345, `000\ 000`), 25832, "Point [512345,5612345]"},
		{formatted(99.5, `0.00"°W"`), formatted(19.25, `0.00"°N"`), 0, "Point [-99.5,19.25]"},
		{formatted(-99.5, `0.00"E";0.00"W"`), formatted(-19.25, `0.00" S";0.00" N"`), 0, "Point [-99.5,19.25]"},
		{formatted(73000, `00"°"00"'"00\"`), formatted(511500, `00"°"00"'"00\"`), 0, "Point [7.5,51.25]"},
	} {
		got := read(t, workbook.Of([]any{"x", "y"}, []any{test.x, test.y}).Bytes(), reader.Options{SRID: test.srid})
		if !slices.Equal(got.Geometries, []string{test.want}) {
			t.Errorf("%s: got %q, %v; want %s", test.x.Format, got.Geometries, got.Err, test.want)
		}
	}
}

func TestFormulasThatWereNeverCalculated(t *testing.T) {
	const zero = workbook.Raw("><f>A9</f><v>0</v>")
	const three = workbook.Raw("><f>A8</f><v>3</v>")
	const missing = workbook.Raw("><f>A9</f>")
	const refusal = "error: cell A2 has a formula that was never calculated"
	unlisted := map[string]string{"lon": "number"}
	for name, test := range map[string]struct {
		values     []any
		awaits     bool
		types      map[string]string
		want, says string
	}{
		"placeholders":              {[]any{zero, zero}, true, nil, "", refusal},
		"listed placeholders":       {[]any{zero, 5}, true, map[string]string{"v": "integer"}, "", refusal},
		"zeros beside a result":     {[]any{zero, three}, true, nil, "0 3", ""},
		"calculated zeros":          {[]any{zero, zero}, false, nil, "0 0", ""},
		"typed zeros":               {[]any{0, 0}, true, nil, "0 0", ""},
		"unpublished placeholders":  {[]any{zero, 5}, true, unlisted, " ", `column "v" is left out`},
		"unpublished, and no value": {[]any{missing, 5}, false, unlisted, " ", `column "v" is left out`},
	} {
		t.Run(name, func(t *testing.T) {
			book := withValues(test.values...)
			book.AwaitsCalculation = test.awaits
			got := read(t, book.Bytes(), reader.Options{Types: test.types})
			got.Says(test.says)
			if valuesOf(got) != test.want {
				t.Errorf("got %q, want %q", valuesOf(got), test.want)
			}
		})
	}
	for place, rows := range map[string][][]any{
		"A1": {{missing, "lon", "lat"}, {"a", 1, 2}},
		"B3": {{"v", "lon", "lat"}, {"a", 1, 2}, {nil, missing, missing}},
	} {
		read(t, workbook.Of(rows...).Bytes(), reader.Options{Types: unlisted}).Says("error: cell " + place + " has a formula")
	}
}

func TestRowOfAFormControlIsNoRowOfTheSheet(t *testing.T) {
	const part = "xl/worksheets/sheet1.xml"
	parts := withValues("a").Parts()
	const control = `<row r="1048576"/></sheetData><controls><control><anchor><from><xdr:row>3</xdr:row></from></anchor></control></controls>`
	parts[part] = strings.Replace(parts[part], "</sheetData>", control, 1)
	if got := read(t, workbook.Pack(parts), reader.Options{}); valuesOf(got) != `"a"` {
		t.Errorf("got %s, %v", valuesOf(got), got.Err)
	}
}

func FuzzFormat(f *testing.F) {
	f.Add(`[<=999]000;[Red]"a"\-0#;[$€-407]# ?/?_)`, 12.0)
	f.Add(`[h]:mm:ss.0 AM/PM;@`, 1.5)
	f.Fuzz(func(t *testing.T, format string, value float64) {
		if shown, _ := parseFormat(format).appendShown(nil, value, false); len(shown) > 4*len(format)+400 {
			t.Errorf("%q shows %v with %d bytes", format, value, len(shown))
		}
	})
}
