//go:build system

package datafiles

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"strings"

	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

// edgeCase is a small file that leaves a release room to decide. A release may refuse it.
type edgeCase struct{ file, content, flags string }

func (e edgeCase) id() string { return strings.TrimSuffix(e.file, path.Ext(e.file)) }

func edgeCases() []edgeCase {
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
	}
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
