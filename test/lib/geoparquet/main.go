// Command geoparquet reads a Parquet file with Apache Arrow, and prints it as JSON. Honua writes Parquet with a
// different library, so tests use this command as an independent reader. It is a separate Go module, so that Honua does
// not depend on Arrow.
package main

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"time"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

// table is the JSON document that the command prints.
type table struct {
	// Geo has the file's GeoParquet metadata.
	Geo     json.RawMessage `json:"geo"`
	Columns []column        `json:"columns"`
}

// column describes one Parquet column, with its value in every row. Dates and timestamps are in RFC 3339, and
// binary values in hexadecimal.
type column struct {
	Name     string `json:"name"`
	Type     string `json:"type"`
	Optional bool   `json:"optional"`
	Values   []any  `json:"values"`
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: geoparquet FILE")
		os.Exit(2)
	}
	if err := run(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "geoparquet:", err)
		os.Exit(1)
	}
}

func run(path string) error {
	reader, err := file.OpenParquetFile(path, false)
	if err != nil {
		return err
	}
	defer func() { _ = reader.Close() }() // it is only read
	var out table
	if geo := reader.MetaData().KeyValueMetadata().FindValue("geo"); geo != nil {
		out.Geo = json.RawMessage(*geo)
	}
	for i := range reader.MetaData().Schema.NumColumns() {
		leaf := reader.MetaData().Schema.Column(i)
		one := column{Name: leaf.Path(), Type: typeOf(leaf), Optional: leaf.MaxDefinitionLevel() == 1}
		for group := range reader.NumRowGroups() {
			values, err := readChunk(reader.RowGroup(group), i, one.Type)
			if err != nil {
				return fmt.Errorf("column %s: %w", one.Name, err)
			}
			one.Values = append(one.Values, values...)
		}
		out.Columns = append(out.Columns, one)
	}
	return json.NewEncoder(os.Stdout).Encode(out)
}

// typeOf returns the type of a column as Honua's configuration names it.
func typeOf(leaf *schema.Column) string {
	logical := leaf.LogicalType()
	switch {
	case logical.Equals(schema.StringLogicalType{}):
		return "string"
	case logical.Equals(schema.NewIntLogicalType(64, true)):
		return "integer"
	case logical.Equals(schema.DateLogicalType{}):
		return "date"
	case logical.Equals(schema.NewTimestampLogicalType(true, schema.TimeUnitMicros)):
		return "datetime"
	case !logical.IsNone():
		return logical.String()
	}
	return map[parquet.Type]string{
		parquet.Types.Double: "number", parquet.Types.Boolean: "boolean", parquet.Types.ByteArray: "binary",
	}[leaf.PhysicalType()]
}

func readChunk(group *file.RowGroupReader, index int, kind string) ([]any, error) {
	chunk, err := group.Column(index)
	if err != nil {
		return nil, err
	}
	rows := group.NumRows()
	switch chunk := chunk.(type) {
	case *file.BooleanColumnChunkReader:
		return read(chunk.ReadBatch, rows, func(v bool) any { return v })
	case *file.Float64ColumnChunkReader:
		return read(chunk.ReadBatch, rows, floatValue)
	case *file.Int32ColumnChunkReader:
		return read(chunk.ReadBatch, rows, func(v int32) any { return time.Unix(0, 0).UTC().AddDate(0, 0, int(v)).Format(time.DateOnly) })
	case *file.Int64ColumnChunkReader:
		return read(chunk.ReadBatch, rows, func(v int64) any {
			if kind == "datetime" {
				return time.UnixMicro(v).UTC().Format("2006-01-02T15:04:05.000Z")
			}
			return v
		})
	case *file.ByteArrayColumnChunkReader:
		return read(chunk.ReadBatch, rows, func(v parquet.ByteArray) any {
			if kind == "binary" {
				return hex.EncodeToString(v)
			}
			return string(v)
		})
	}
	return nil, fmt.Errorf("unexpected type %s", chunk.Type())
}

// floatValue returns v, or a string such as "+Inf" if JSON has no such number.
func floatValue(v float64) any {
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return fmt.Sprint(v)
	}
	return v
}

// read returns the values of a Parquet column chunk, with nil for each null. It converts each value before it reads the
// next, because Arrow may reuse the memory of a byte array that it has returned.
func read[T any](batch func(int64, []T, []int16, []int16) (int64, int, error), rows int64, convert func(T) any) ([]any, error) {
	all := make([]any, rows)
	value := make([]T, 1)
	level := make([]int16, 1)
	for row := range all {
		levels, values, err := batch(1, value, level, nil)
		if err != nil {
			return nil, err
		}
		if levels != 1 {
			return nil, fmt.Errorf("it ends after %d of %d rows", row, rows)
		}
		if values == 1 {
			all[row] = convert(value[0])
		}
	}
	return all, nil
}
