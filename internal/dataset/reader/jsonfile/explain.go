package jsonfile

import (
	"bytes"
	"fmt"
	"io"
	"path"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// foreign tells from its beginning what a file is that was saved under the name of a GeoJSON file, and what to do with
// it. It returns "" if nobody can tell.
func foreign(content []byte) string {
	start := bytes.TrimSpace(content)
	lower := bytes.ToLower(start)
	const convert = "`ogr2ogr -f GeoJSON out.geojson in.geojson`"
	for _, known := range []struct{ begin, what string }{
		{"\x1f\x8b", "it is compressed with gzip; store the file itself"},
		{"PK\x03\x04", "it is a ZIP archive; store the file that is in it, as GeoJSON"},
		{"SQLite format 3\x00", "it is a GeoPackage or another SQLite database; convert the table, for example with " + convert},
		{"<!doctype html", "it is a web page, such as a page to sign in that was saved instead of the data"},
		{"<html", "it is a web page, such as a page to sign in that was saved instead of the data"},
		{"<?xml", "it is XML, such as KML or GML; convert it, for example with " + convert},
		{"<kml", "it is KML; convert it, for example with " + convert},
	} {
		if begin := []byte(known.begin); bytes.HasPrefix(start, begin) || bytes.HasPrefix(lower, begin) {
			return known.what
		}
	}
	return ""
}

const recordsAdvice = "set the type of the data source (--type) to JSON"

// arrayAdvice names the command that converts an array of features, or of records as APIs return them. GDAL reads neither.
func arrayAdvice(name string, array []byte) string {
	ending := ".csv"
	program := `-r '(map(keys_unsorted) | add | unique) as $k | $k, (.[] | [.[$k[]] | if type == "object" or type == "array" then tojson else . end]) | @csv'`
	for first := range rawjson.Elements(array) {
		if first[0] == '{' && string(rawjson.Member(first, "type")) == `"Feature"` {
			ending = "-converted.geojson"
			program = `'{type: "FeatureCollection", features: .}'`
		}
		break
	}
	target := strings.TrimSuffix(name, path.Ext(name)) + ending
	if target == name {
		target += ending
	}
	return fmt.Sprintf("convert it with `jq %s %s > %s`", program, reader.ShellPath(name), reader.ShellPath(target))
}

// explain reads a file that is not JSON again, to find the cause and its line. The result wraps notFormat.
func explain(file reader.File, syntax *syntaxError, buffer []byte, notFormat error, extension string) error {
	n, _ := io.ReadFull(textOf(file), buffer[:min(len(buffer), 1024)]) // a shorter file is fine
	if what := foreign(buffer[:n]); what != "" {
		return fmt.Errorf("%w: %s", notFormat, what)
	}
	if marks, at, _ := search(io.MultiReader(strings.NewReader("\n"), textOf(file)), "\n<<<<<<< ", buffer); marks > 0 {
		line, _ := position(file, at, buffer)
		return fmt.Errorf("%w: line %d has a mark of an unfinished merge; finish it, and commit the file again", notFormat, line)
	}
	line, column := position(file, syntax.offset, buffer)
	if syntax.encoding {
		return fmt.Errorf("%w: line %d is not valid UTF-8 but in another encoding, such as a Windows code page; convert the file, "+
			"for example with `iconv -f WINDOWS-1252 -t UTF-8 %s > %s`", notFormat, line,
			reader.ShellPath(file.Path), reader.ShellPath(strings.TrimSuffix(file.Path, path.Ext(file.Path))+"-converted"+extension))
	}
	return fmt.Errorf("%w: line %d, column %d: %w", notFormat, line, column, syntax)
}

// position returns the line and the column of the byte at an offset, or of the last one, counted from 1.
func position(file reader.File, offset int64, buffer []byte) (line, column int) {
	text := io.LimitReader(textOf(file), offset+1)
	for {
		n, err := text.Read(buffer)
		line += bytes.Count(buffer[:n], []byte("\n"))
		column += n
		if at := bytes.LastIndexByte(buffer[:n], '\n'); at >= 0 {
			column = n - at - 1
		}
		if err != nil {
			return line + 1, max(column, 1)
		}
	}
}
