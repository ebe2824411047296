package export

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/parquet-go/parquet-go"

	"github.com/honua-io/honua-gitops/internal/model"
)

// madeParquet writes features to a Parquet file and opens it. Like the server, it starts again with a wider column type if a
// value does not fit its column (a Misfit error).
func madeParquet(t *testing.T, l Layer, features ...string) *parquet.File {
	t.Helper()
	var out bytes.Buffer
	writer := NewParquet(&out, l)
	for _, text := range features {
		err := writer.Add(t.Context(), []byte(text))
		if misfit, ok := errors.AsType[*Misfit](err); ok {
			return madeParquet(t, l.Adapted(misfit), features...)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := writer.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	file, err := parquet.OpenFile(bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// columnsOf returns the type and the values of each column but the geometry, in the order of the file.
func columnsOf(t *testing.T, file *parquet.File) (columns []string) {
	t.Helper()
	rows := make([]parquet.Row, file.NumRows())
	if _, err := parquet.NewReader(file).ReadRows(rows); err != nil && !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	for i, path := range file.Schema().Columns() {
		leaf, _ := file.Schema().Lookup(path...)
		text := strings.Join(path, ".") + " " + leaf.Node.Type().String()
		for _, row := range rows {
			text += fmt.Sprintf("|%v", row[i])
		}
		if !strings.Contains(text, " BYTE_ARRAY") {
			columns = append(columns, text)
		}
	}
	return columns
}

func TestParquetHasTypedColumnsInTheLayersOrder(t *testing.T) {
	file := madeParquet(t, layer(), fmt.Sprintf(full, "7"), fmt.Sprintf(bare, "8", ""))
	want := []string{
		"id INT(64,true)|7|8",
		"name STRING|007, \"Süd\"\n|",
		"Name_2 INT(64,true)|9007199254740993|<null>",
		"share DOUBLE|0.1|<null>",
		"open BOOLEAN|true|<null>",
		"at TIMESTAMP(isAdjustedToUTC=true,unit=MICROS)|1577930645000000|<null>",
		`extra STRING|{"a":[1]}|<null>`,
		"geom DATE|18263|<null>",
		"bbox.xmin DOUBLE|7.5|<null>", "bbox.ymin DOUBLE|51.25|<null>", "bbox.xmax DOUBLE|7.5|<null>", "bbox.ymax DOUBLE|51.25|<null>",
	}
	if diff := cmp.Diff(want, columnsOf(t, file)); diff != "" {
		t.Error(diff)
	}
}

func TestParquetWidensAColumnInsteadOfLosingAValue(t *testing.T) {
	for _, test := range []struct{ declared, first, second, want string }{
		{"integer", "1", "2.5", "DOUBLE|1|2.5"},
		{"integer", "1", `"2"`, "INT(64,true)|1|2"},
		{"integer", "1", `"007"`, "STRING|1|007"},
		{"number", "1", "12345678901234567891", "STRING|1|12345678901234567891"},
		{"boolean", "true", "0", "BOOLEAN|true|false"},
		{"boolean", "true", `"maybe"`, "STRING|true|maybe"},
		{"date", `"1969-12-31"`, `"1970/01/03"`, "DATE|-1|2"},
		{"date", `"1970-01-01"`, `"1970-01-01T00:00:01.5Z"`, "TIMESTAMP(isAdjustedToUTC=true,unit=MICROS)|0|1500000"},
		{"datetime", `"1970-01-01"`, `"soon"`, "STRING|1970-01-01|soon"},
	} {
		l := Layer{Properties: []model.Property{{Name: "v", Type: test.declared}}}
		file := madeParquet(t, l, `{"properties":{"v":`+test.first+`}}`, `{"properties":{"v":`+test.second+`}}`)
		if got := columnsOf(t, file)[1]; got != "v "+test.want {
			t.Errorf("%+v: %s", test, got)
		}
	}
}

func TestParquetKeepsIDs(t *testing.T) {
	properties := []model.Property{{Name: "id", Type: "integer"}}
	features := []string{`{"id":1,"properties":{"id":1}}`, `{"id":"b","properties":{"id":2}}`}
	for key, want := range map[string]string{"": "id_2 STRING|1|b", "id": "id INT(64,true)|1|2"} {
		if got := columnsOf(t, madeParquet(t, Layer{Key: key, Properties: properties}, features...))[0]; got != want {
			t.Errorf("key %q: the first column is %s", key, got)
		}
	}
}

func TestParquetMetadataDescribeTheGeometries(t *testing.T) {
	const covering = `"covering":{"bbox":{"xmax":["bbox_2","xmax"],"xmin":["bbox_2","xmin"],"ymax":["bbox_2","ymax"],"ymin":["bbox_2","ymin"]}}`
	l := Layer{GeometryType: "MultiPoint", Properties: []model.Property{{Name: "Geometry", Type: "string"}, {Name: "bbox", Type: "json"}}}
	for want, features := range map[string][]string{
		covering + `,"encoding":"WKB","geometry_types":[]`: nil,
		`"bbox":[-1,2,3,4],` + covering + `,"encoding":"WKB","geometry_types":["MultiPoint","MultiPoint Z"]`: {
			`{"geometry":{"type":"Point","coordinates":[-1,4]}}`, `{"geometry":{"type":"MultiPoint","coordinates":[[3,2,9]]}}`,
			`{"geometry":{"type":"MultiPoint","coordinates":[]}}`, `{"geometry":null}`,
		},
	} {
		got, _ := madeParquet(t, l, features...).Lookup("geo")
		if got != `{"columns":{"geometry_2":{`+want+`}},"primary_column":"geometry_2","version":"1.1.0"}` || !json.Valid([]byte(got)) {
			t.Error(got)
		}
	}
}

// Readers skip row groups by the min and max statistics of the bbox columns, so an empty geometry must not hide any feature.
func TestParquetRowGroupsStateTheirBoxes(t *testing.T) {
	var features []string
	for i := range rowGroupRows + 2 {
		features = append(features, fmt.Sprintf(`{"geometry":{"type":"Point","coordinates":[%d,0]}}`, i))
	}
	features = append(features, `{"geometry":{"type":"Point","coordinates":[]}}`)
	file := madeParquet(t, Layer{}, features...)
	xmin, _ := file.Schema().Lookup("bbox", "xmin")
	var ranges []string
	for _, group := range file.RowGroups() {
		least, greatest, _ := group.ColumnChunks()[xmin.ColumnIndex].(*parquet.FileColumnChunk).Bounds()
		ranges = append(ranges, fmt.Sprint(least, greatest))
	}
	if got := strings.Join(ranges, ", "); got != "0 19999, 20000 +Inf" {
		t.Error(got)
	}
}

func TestParquetBoxOfAnEmptyGeometryExtendsNoExtent(t *testing.T) {
	got := columnsOf(t, madeParquet(t, Layer{}, `{"geometry":{"type":"Point","coordinates":[]}}`))[1:]
	want := []string{"bbox.xmin DOUBLE|+Inf", "bbox.ymin DOUBLE|+Inf", "bbox.xmax DOUBLE|-Inf", "bbox.ymax DOUBLE|-Inf"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestParquetUsesOnlyUniversalEncodings(t *testing.T) {
	for _, column := range madeParquet(t, layer(), fmt.Sprintf(full, `"a"`)).Metadata().RowGroups[0].Columns {
		for _, encoding := range column.MetaData.Encoding {
			if name := encoding.String(); name != "PLAIN" && name != "RLE" && name != "RLE_DICTIONARY" {
				t.Errorf("%s uses %s", column.MetaData.PathInSchema, name)
			}
		}
	}
}

func TestParquetCarriesTheLayersTexts(t *testing.T) {
	file := madeParquet(t, describedLayer())
	for key, want := range map[string]string{
		"gdal:metadata": `{"":{"ATTRIBUTION":"\u003cTown\u003e","LICENSE":"CC0-1.0",` +
			`"LICENSE_URL":"https://example.org/cc0","TITLE":"Parks"}}`,
		"gdal:schema": `{"columns":{"A_2":{"type":"String","alternative_name":"Area"},` +
			`"a":{"type":"Real","alternative_name":"Area","comment":"In m²"}}}`,
	} {
		if got, _ := file.Lookup(key); got != want {
			t.Errorf("%s is %s", key, got)
		}
	}
}
