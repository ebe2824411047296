package gpkg

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

func pack(t *testing.T, members map[string]io.Reader) reader.File {
	t.Helper()
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for name, content := range members {
		member, err := archive.Create(name)
		if err == nil {
			_, err = io.Copy(member, content)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return readertest.File("a.zip", out.Bytes())
}

func TestZippedGeoPackageGivesTheSameFeatures(t *testing.T) {
	plain := create(t, t.TempDir(), "")
	zipped := pack(t, map[string]io.Reader{
		"export/a.GPKG": plain.Stream(), "__MACOSX/export/._a.GPKG": strings.NewReader("x"), "more.csv": strings.NewReader("x"),
	})
	if format, advice := reader.Identify(zipped); format != fileformat.GeoPackage {
		t.Errorf("it is identified as %q: %s", format, advice)
	}
	want := readertest.Read(t, Read, reader.Input{File: plain, Dialect: dialects.Newest})
	got := readertest.Read(t, Read, reader.Input{File: zipped, Dialect: dialects.Newest})
	if len(got.Properties) != 2 || !slices.Equal(got.Properties, want.Properties) || !slices.Equal(got.Geometries, want.Geometries) {
		t.Errorf("got %q at %q: %v", got.Properties, got.Geometries, errors.Join(got.Err, want.Err))
	}
	readertest.Read(t, Read, reader.Input{File: zipped, Dialect: dialects.ZippedPackages - 1}).Says("error: once the upgrade")

	var files Files
	defer files.Close()
	tables, err := files.Tables(t.Context(), zipped)
	if err != nil || len(tables) != 2 || tables[0].Unreadable != "" || tables[1].Name != "more.csv" || tables[1].Unreadable == "" {
		t.Errorf("got the tables %+v, %v", tables, err)
	}
}

func TestArchivesThatAreRefused(t *testing.T) {
	plain := create(t, t.TempDir(), "")
	for says, members := range map[string]map[string]io.Reader{
		"several GeoPackages":            {"a.gpkg": plain.Stream(), "b.gpkg": plain.Stream()},
		"the last edits may still be":    {"a.gpkg": plain.Stream(), "a.gpkg-wal": strings.NewReader("x")},
		"has no .gpkg":                   {"a.txt": strings.NewReader("x")},
		"more than its limit of 16 MiB":  {"a.gpkg": bytes.NewReader(make([]byte, 16<<20+1))},
		"cannot be read as a GeoPackage": {"a.gpkg": io.NewSectionReader(plain, 0, plain.Size/2)},
	} {
		readertest.Read(t, Read, reader.Input{File: pack(t, members), Dialect: dialects.Newest}).Says("error: " + says)
	}
}

func TestEncryptedArchiveIsRefused(t *testing.T) {
	const encrypted = 1 // bit 0 of the general purpose flags
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	_, err := archive.CreateRaw(&zip.FileHeader{Name: "a.gpkg", Flags: encrypted})
	if err := errors.Join(err, archive.Close()); err != nil {
		t.Fatal(err)
	}
	readertest.Read(t, Read, reader.Input{File: readertest.File("a.zip", out.Bytes()), Dialect: dialects.Newest}).Says("error: has a password")
}
