//go:build system

package datafiles

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

// edgeCase is a small file that leaves a release room to decide. A release may refuse it.
type edgeCase struct{ file, content, flags string }

func (e edgeCase) id() string { return strings.TrimSuffix(e.file, path.Ext(e.file)) }

func edgeCases(t *testing.T) []edgeCase {
	t.Helper()
	const square = "((8 50,9 50,9 51,8 50))"
	return []edgeCase{
		{"undeclared.csv", "name,lon,lat\nPlze\xf2,13.4,49.7\n", ""},
		{"declared.csv", "name,lon,lat\nPlze\xf2,13.4,49.7\n", "--encoding windows-1250"},
		{"stale.csv", "name,lon,lat\nZürich,8.5,47.4\n", "--encoding windows-1252"},
		{"korean.csv", "name,lon,lat\n\xbc\xad\xbf\xef,127,37.5\n", "--encoding MS949"},
		{"pair.csv", "name,place\nParis,\"2.35, 48.85\"\n", ""},
		{"settled.csv", "name,place\nTokyo,\"35.68, 139.69\"\n", ""},
		{"eastings.csv", "name,easting,northing\nCrane,12.5,3\n", ""},
		{"swapped.csv", "name,X,Y\nWarsaw,5788000,7500000\n", "--srid 2178"},
		{"origin.csv", "name,lon,lat\nSeoul,127,37.5\nLost,0,0\n", ""},
		{"decimal.csv", "amount,lon,lat\n12345678901234567.89,8,50\n", ""},
		{"days.csv", "opened,lon,lat\n14/03/2021,8,50\n", ""},
		{"dates.csv", "created,starts,lon,lat\n2020-01-01,2030-06-01,8,50\n", ""},
		{"islands.csv", "name,wkt\nOne,\"POLYGON" + square + "\"\nTwo,\"MULTIPOLYGON(" + square + ")\"\n", ""},
		{"dateline.csv", "name,lon,lat\nSuva,178.4,-18.1\nLau,-178.8,-18.2\n", "--id-column name"},
		{"book.xlsx", string(workbook.Of([]any{"name", "lon", "lat"}, []any{"Mill", 8.5, 50}).Bytes()), ""},
		{"postcode.xlsx", bookWith(workbook.Formatted{Value: 600001, Format: `[<=999]000;[<=9999]000\-00;000\-0000`}, nil), ""},
		{"inexact.xlsx", bookWith(7.000000000000001, nil), ""},
		{"twice.xlsx", bookWith(workbook.Raw(`t="inlineStr"><v>12</v><is><t>12</t></is>`), nil), ""},
		{"strict.xlsx", bookWith(workbook.Formatted{ISO: "10:59:59.9999999999984025", Format: "h:mm"}, func(b *workbook.Book) { b.Strict = true }), ""},
		{"placeholder.xlsx", bookWith(workbook.Raw("><f>B2+C2</f><v>0</v>"), func(b *workbook.Book) { b.AwaitsCalculation = true }), ""},
		{"footnote.xlsx", bookWith("Mill", func(b *workbook.Book) { b.Sheets[0].Rows = append(b.Sheets[0].Rows, []any{"Source: the city"}) }), ""},
		{"headings.xlsx", bookWith("Mill", func(b *workbook.Book) {
			b.Sheets[0].Rows = append([][]any{{"name", "place"}, {nil, "lon", "lat"}}, b.Sheets[0].Rows[1])
			b.Sheets[0].Merged = []string{"A1:A2", "B1:C1"}
		}), ""},
		{"repeated.xlsx", bookWith(strings.Repeat("x", 32_000), func(b *workbook.Book) {
			b.Sheets[0].Rows = append(b.Sheets[0].Rows, slices.Repeat(b.Sheets[0].Rows[1:], 600)...)
		}), "--column lon"},
		{"margin.csv", "name,lon,lat,\nMill,8.5,50,check this\n", ""},
		{"west.csv", "name,lon,lat\n,degrees_west,degrees_north\nTepic,104.9,21.5\n", ""},
		{"letters.csv", "name,lat,N/S,lon,E/W\nTepic,21.5,N,104.9,W\n", ""},
		{"masked.xlsx", bookWith(workbook.Formatted{Value: 7, Format: ";;;"}, nil), ""},
		{"french.csv", "nom,Xlongitude,Ylatitude\nParis,2.35,48.85\n", ""},
		{"decomposed.csv", "Gro\u0308sse,lon,lat\n1,8.5,50\n", ""},
		{"unsigned.csv", "name,lon,lat\nLima,-77,-12\nCusco,-72,-13.5\nIca,75.7,-14\n", ""},
		{"bare.zip", archiveOf(t, "ESRI Shapefile", "a.shp", "a.shx", "a.dbf"), ""},
		{"package.zip", archiveOf(t, "GPKG", "a.gpkg"), ""},
	}
}

// bookWith returns a workbook with one value, after an edit that may be nil.
func bookWith(value any, edit func(*workbook.Book)) string {
	book := workbook.Of([]any{"v", "lon", "lat"}, []any{value, 8.5, 50})
	if edit != nil {
		edit(&book)
	}
	return string(book.Bytes())
}

// archiveOf returns a ZIP archive with some of the files that GDAL writes for one point, the main file first.
func archiveOf(t *testing.T, driver string, names ...string) string {
	t.Helper()
	dir := t.TempDir()
	gdal(t, "ogr2ogr", "-f", driver, filepath.Join(dir, names[0]), `{"type":"Feature","properties":{"v":1},"geometry":{"type":"Point","coordinates":[8.5,50]}}`)
	var out strings.Builder
	archive := zip.NewWriter(&out)
	for _, name := range names {
		content, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		member, _ := archive.Create(name) // writing to memory does not fail
		_, _ = member.Write(content)
	}
	_ = archive.Close()
	return out.String()
}

// addEdgeCase runs `layer add`, and reports whether it accepts the file.
func (s *site) addEdgeCase(seen observations, e edgeCase) bool {
	s.t.Helper()
	s.Repo.Write(e.file, e.content)
	out, err := s.run(append([]string{"layer", "add", e.file, "-o", "json"}, strings.Fields(e.flags)...)...)
	if err != nil {
		seen[e.id()+": outcome"] = "refused: " + err.Error()
		return false
	}
	if bytes.Contains(out, []byte("outliers")) {
		seen[e.id()+": raises outliers"] = "true"
	}
	return true
}

// observeEdgeCase records what readers get. Numbers stay as they were written.
func (s *site) observeEdgeCase(seen observations, e edgeCase) {
	s.t.Helper()
	var served struct {
		Features []struct{ Geometry, Properties json.RawMessage }
	}
	if status := s.get(e.id()+"/items", &served); status != http.StatusOK {
		s.t.Fatalf("%s: status %d", e.id(), status)
	}
	seen[e.id()+": outcome"] = fmt.Sprintf("%s", served.Features)
	switch e.id() {
	case "dates":
		seen["dates: status of datetime"] = fmt.Sprint(s.get("dates/items?datetime=2030-06-01", new(any)))
	case "dateline":
		s.observeDownloads(seen, e.id())
	}
}

func (s *site) observeDownloads(seen observations, id string) {
	s.t.Helper()
	var collection json.RawMessage
	s.get(id, &collection)
	seen[id+": links to an edition"] = fmt.Sprint(bytes.Contains(collection, []byte("/files/key-")))
	seen[id+": status of skipGeometry"] = fmt.Sprint(s.get(id+"/items?skipGeometry=true", new(any)))
	var first json.RawMessage
	s.get(id+"/items?limit=1", &first)
	seen[id+": pins pages"] = fmt.Sprint(bytes.Contains(first, []byte("page-version=")))
	file, err := s.Nodes[0].Get(s.t.Context(), "/ogc/collections/"+id+"/files/"+id+".parquet")
	if err != nil || file.Code != http.StatusOK {
		s.t.Fatalf("%s as GeoParquet: %v, %v", id, file, err)
	}
	seen[id+": GeoParquet has a bbox"] = fmt.Sprint(bytes.Contains(file.Body, []byte(`"bbox":[`)))
}
