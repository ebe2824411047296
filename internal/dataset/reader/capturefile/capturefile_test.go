package capturefile_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
)

// point is POINT(1 2) as WKB.
const point = "\x01\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\xf0\x3f\x00\x00\x00\x00\x00\x00\x00\x40"

// version1 is the uncompressed layout of version 1, written by hand. Clusters store it, so it must stay readable.
const version1 = `{"version":1,"columns":[{"name":"id","type":"id"},{"name":"geom","type":"geometry","layerSrid":4326,"srid":4326},` +
	`{"name":"name","type":"string","natural":true},{"name":"zone","type":"integer","natural":true}],"key":"id","all":true}` + "\n" +
	"\x017\x15" + point + "\x05\"Elm\"\x013" +
	"\x018\x00\x00\x014"

// version2 has the same rows with their storage geometries, and with the traits of their columns.
const version2 = `{"version":2,"columns":[{"name":"id","type":"id","uuid":true},{"name":"geom","type":"geometry","layerSrid":4326,"srid":4326},` +
	`{"name":"geom","type":"storageGeometry","layerSrid":4326,"srid":27200},` +
	`{"name":"name","type":"string","natural":true,"padded":true},{"name":"zone","type":"integer","natural":true}],"key":"id","all":true}` + "\n" +
	"\x017\x15" + point + "\x06stored\x05\"Elm\"\x013" +
	"\x018\x00\x00\x00\x014"

func compress(t testing.TB, content string) []byte {
	t.Helper()
	encoder, err := zstd.NewWriter(nil, zstd.WithWindowSize(1<<20))
	if err != nil {
		t.Fatal(err)
	}
	return encoder.EncodeAll([]byte(content), nil)
}

func read(t testing.TB, file []byte, view capturefile.View) *readertest.Result {
	t.Helper()
	return readertest.Read(t, func(_ context.Context, _ reader.Input, out reader.Sink) error {
		return capturefile.Read(bytes.NewReader(file), &view, out, func(string) {})
	}, reader.Input{File: readertest.File("capture", file)})
}

func TestWriterProducesVersion1(t *testing.T) {
	var file bytes.Buffer
	w, err := capturefile.NewWriter(&file, capturefile.Header{Version: capturefile.Version1, Key: "id", All: true, Columns: []capturefile.Column{
		{Name: "id", Type: capturefile.TypeID}, {Name: "geom", Type: capturefile.TypeGeometry, LayerSRID: 4326, SRID: 4326},
		{Name: "name", Type: "string", Natural: true}, {Name: "zone", Type: "integer", Natural: true},
	}}, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, cell := range []string{"7", point, `"Elm"`, "3", "8", "", "", "4"} {
		err = errors.Join(err, w.Cell([]byte(cell)))
	}
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	decoder, err := zstd.NewReader(&file)
	if err != nil {
		t.Fatal(err)
	}
	defer decoder.Close()
	if content, err := io.ReadAll(decoder); err != nil || string(content) != version1 {
		t.Errorf("%v\n%s", err, hex.Dump(content))
	}
}

func TestReadProjectsTheColumnsOfALayer(t *testing.T) {
	name := []capturefile.Column{{Name: "name", Type: "string"}}
	all := []string{`{"name":"Elm","zone":3}`, `{"name":null,"zone":4}`}
	for title, test := range map[string]struct {
		view capturefile.View
		want []string
	}{
		"all columns":     {capturefile.View{}, all},
		"listed columns":  {capturefile.View{Properties: name}, []string{`{"name":"Elm"}`, `{"name":null}`}},
		"filtered column": {capturefile.View{Properties: name, Unlisted: []string{"zone"}}, all},
	} {
		test.view.GeometryColumn = "geom"
		test.view.SRID = 4326
		got := read(t, compress(t, version1), test.view)
		got.Says("")
		sameRows := slices.Equal(got.IDs, []string{"7", "8"}) && slices.Equal(got.Geometries, []string{"Point [1,2]", ""})
		if !sameRows || !slices.Equal(got.Properties, test.want) {
			t.Errorf("%s: %q %q %q", title, got.IDs, got.Geometries, got.Properties)
		}
	}
}

func TestDamagedCaptureIsRefused(t *testing.T) {
	whole := compress(t, version1)
	for title, file := range map[string][]byte{
		"empty":           nil,
		"truncated file":  whole[:len(whole)-5],
		"incomplete row":  compress(t, version1[:len(version1)-2]),
		"oversized value": compress(t, version1+"\xff\xff\xff\xff\x03"),
		"later version":   compress(t, strings.Replace(version1, `"version":1`, `"version":3`, 1)),
		"no geometry":     compress(t, `{"version":1}`+"\n"),
	} {
		if got := read(t, file, capturefile.View{GeometryColumn: "geom", SRID: 4326}); !errors.Is(got.Err, capturefile.ErrFormat) {
			t.Errorf("%s: %v", title, got.Err)
		}
	}
}

func TestDowngradeProducesVersion1(t *testing.T) {
	var file bytes.Buffer
	if err := capturefile.Downgrade(bytes.NewReader(compress(t, version2)), &file); err != nil {
		t.Fatal(err)
	}
	decoder, err := zstd.NewReader(&file)
	if err != nil {
		t.Fatal(err)
	}
	defer decoder.Close()
	if content, err := io.ReadAll(decoder); err != nil || string(content) != version1 {
		t.Errorf("%v\n%s", err, hex.Dump(content))
	}
}

// traitsSink records what only version 2 has.
type traitsSink struct {
	reader.Sink

	traits  *reader.Traits
	storage []string
}

func (s *traitsSink) Begin(schema reader.Schema) error {
	s.traits = schema.Traits
	return nil
}

func (s *traitsSink) Add(f *reader.Feature) error {
	s.storage = append(s.storage, string(f.StorageWKB))
	return nil
}

func TestReadPassesOnTheTraitsOfVersion2(t *testing.T) {
	var got traitsSink
	view := &capturefile.View{GeometryColumn: "geom", SRID: 4326}
	if err := capturefile.Read(bytes.NewReader(compress(t, version2)), view, &got, func(string) {}); err != nil {
		t.Fatal(err)
	}
	want := &reader.Traits{StorageSRID: 27200, Padded: []string{"name"}, UUIDs: true}
	if !reflect.DeepEqual(got.traits, want) || !slices.Equal(got.storage, []string{"stored", ""}) {
		t.Errorf("traits %+v, storage geometries %q", got.traits, got.storage)
	}
}

// Clusters store these digests, so they must never change. The test therefore spells out the exact bytes that are hashed.
func TestDigestDependsOnlyOnTheRows(t *testing.T) {
	const content = "\x04" + "\x02id\x02id" + "\x04geom\x08geometry" + "\x04name\x06string" + "\x04zone\x07integer" +
		"\x017\x15" + point + "\x05\"Elm\"\x013" + "\x018\x00\x00\x014"
	sum := sha256.Sum256([]byte(content))
	want := hex.EncodeToString(sum[:])
	idAsProperty := strings.NewReplacer(`}],"key"`, `},{"name":"id","type":"integer","natural":true}],"key"`,
		"\x013", "\x013\x017", "\x014", "\x014\x018").Replace(version1)
	for name, test := range map[string]struct {
		file string
		same bool
	}{
		"version 1":            {version1, true},
		"version 2":            {version2, true},
		"the id as a property": {idAsProperty, true},
		"another value":        {strings.Replace(version1, "Elm", "Oak", 1), false},
		"another column":       {strings.Replace(version1, "zone", "ward", 1), false},
	} {
		for _, level := range []zstd.EncoderLevel{zstd.SpeedFastest, zstd.SpeedBetterCompression} {
			encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(level), zstd.WithWindowSize(1<<20))
			if err != nil {
				t.Fatal(err)
			}
			got, err := capturefile.Digest(bytes.NewReader(encoder.EncodeAll([]byte(test.file), nil)))
			if err != nil || (got == want) != test.same {
				t.Errorf("%s, %s: %s, %v", name, level, got, err)
			}
		}
	}
}

func TestDefinitionChangesOnlyInWhatBothReadsRecorded(t *testing.T) {
	full := capturefile.Definition{SQL: "sql", SystemCatalog: "catalog", Effects: "effects"}
	for name, test := range map[string]struct {
		earlier, later capturefile.Definition
		want           bool
	}{
		"after 0.7.0":           {later: full},
		"after 0.8.0":           {earlier: capturefile.Definition{SQL: "sql"}, later: full},
		"created again":         {earlier: full, later: capturefile.Definition{SQL: "sql", SystemCatalog: "other", Effects: "effects"}},
		"locked":                {earlier: full, later: capturefile.Definition{SystemCatalog: "catalog", Effects: "effects"}},
		"locked, and different": {earlier: full, later: capturefile.Definition{SystemCatalog: "other", Effects: "effects"}, want: true},
		"other SQL":             {earlier: capturefile.Definition{SQL: "other"}, later: full, want: true},
		"other effects":         {earlier: full, later: capturefile.Definition{SQL: "sql", SystemCatalog: "catalog", Effects: "other"}, want: true},
	} {
		if got := test.earlier.Changed(test.later); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
