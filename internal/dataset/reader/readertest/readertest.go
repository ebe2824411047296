// Package readertest runs readers in tests, and checks what every reader promises to the importer.
package readertest

import (
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Result is what a reader handed over.
type Result struct {
	reader.Schema

	IDs, Properties []string
	Geometries      []string // like Point [1,2]; empty for none
	Warnings        string   // with the flaws of features, each on a line
	Err             error

	t     testing.TB
	begun bool
}

// File returns a file in memory.
func File[Content string | []byte](name string, content Content) reader.File {
	return reader.File{ReaderAt: strings.NewReader(string(content)), Size: int64(len(content)), Path: name}
}

// Read runs a reader. It fails the test if the reader allocates far more than its input can justify.
func Read(t testing.TB, read reader.Func, in reader.Input) *Result {
	t.Helper()
	r := &Result{t: t}
	size := in.Size
	for _, file := range in.Sidecars {
		size += file.Size
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	r.Err = read(t.Context(), in, r)
	runtime.ReadMemStats(&after)
	if allocated := int64(after.TotalAlloc - before.TotalAlloc); allocated > 32<<20+10_000*size {
		t.Errorf("%d bytes are allocated for %d bytes of input", allocated, size)
	}
	return r
}

// Says fails the test unless a warning, or the error after "error: ", contains the text. With "" there must be neither.
func (r *Result) Says(text string) {
	r.t.Helper()
	message := r.Warnings
	if r.Err != nil {
		message = r.Err.Error()
	}
	part, fails := strings.CutPrefix(text, "error: ")
	unexpected := text == "" && message != ""
	if fails != (r.Err != nil) || !strings.Contains(message, part) || unexpected {
		r.t.Errorf("got the error %v and the warnings %q, want %q", r.Err, r.Warnings, text)
	}
}

// Begin implements reader.Sink.
func (r *Result) Begin(schema reader.Schema) error {
	seen := map[string]bool{}
	for _, column := range schema.Columns {
		if seen[strings.ToLower(column.Name)] || !model.ValidColumn(column.Name) {
			r.t.Errorf("no layer can list the column %q", column.Name)
		}
		seen[strings.ToLower(column.Name)] = true
	}
	r.Schema = schema
	r.begun = true
	return nil
}

// Add implements reader.Sink.
func (r *Result) Add(f *reader.Feature) error {
	valid := len(f.Properties) == 0 || (json.Valid(f.Properties) && utf8.Valid(f.Properties))
	if !r.begun || !valid {
		r.t.Errorf("the properties %q are no JSON, or come before the schema", f.Properties)
	}
	geometry := ""
	if len(f.WKB) > 0 {
		text, err := wkb.AppendGeoJSON(nil, f.WKB, wkb.Options{})
		if err != nil {
			text = []byte("malformed")
		}
		geometry = strings.Replace(strings.TrimSuffix(strings.TrimPrefix(string(text), `{"type":"`), "}"), `","coordinates":`, " ", 1)
	}
	r.IDs = append(r.IDs, string(f.ID))
	r.Properties = append(r.Properties, string(f.Properties))
	r.Geometries = append(r.Geometries, geometry)
	for _, flaw := range f.Flaws {
		r.Warn(reader.Warning{Message: fmt.Sprintf("line %d: %s", f.Line, flaw)})
	}
	return nil
}

// Warn implements reader.Sink.
func (r *Result) Warn(warning reader.Warning) {
	if len(r.Warnings) < 4096 {
		r.Warnings += warning.Message + "\n"
	}
}

// Incomplete implements reader.Sink.
func (r *Result) Incomplete() { r.Warn(reader.Warning{Message: "incomplete"}) }

// Skip implements reader.Sink. Readers also warn of such lines.
func (*Result) Skip(int) {}
