package ogc

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

const townTileset = "/ogc/collections/towns/tiles/WebMercatorQuad"

func TestTilesOutsideTheZoomRangeAreNotFound(t *testing.T) {
	b := townBench(t, nil)
	etag := b.get(townTileset + "/1/0/1").Header.Get("Etag")
	model := townModel()
	model.Services[0].Layers[0].MinZoom = 2
	model.Services[0].Layers[0].MaxZoom = new(3)
	b.activate("digest-2", model)
	for zoom, served := range map[int]bool{1: false, 2: true, 3: true, 4: false} {
		got := b.get(fmt.Sprintf("%s/%d/0/1", townTileset, zoom), "If-None-Match", etag)
		refused := got.StatusCode == http.StatusNotFound && strings.Contains(string(got.body), "levels 2 to 3")
		if refused == served || (got.StatusCode <= http.StatusNoContent) != served {
			t.Errorf("zoom %d: %s %.200q", zoom, got.Status, got.body)
		}
	}
	if got := string(b.get(townTileset + "?f=tilejson").body); strings.Count(got, `"maxzoom":3,"minzoom":2`) != 2 {
		t.Errorf("the TileJSON is %s", got)
	}
	tileset := decode[struct {
		Layers              []struct{ MinTileMatrix, MaxTileMatrix string }
		TileMatrixSetLimits []struct {
			TileMatrix             string
			MaxTileRow, MaxTileCol int
		}
	}](t, b.get(townTileset))
	if got := fmt.Sprint(tileset); got != "{[{2 3}] [{2 3 3} {3 7 7}]}" {
		t.Errorf("the tileset has %s", got)
	}
}

// serveFeature replaces the towns by one feature.
func serveFeature(t *testing.T, properties, geometry string) *bench {
	t.Helper()
	b := newBench(t, nil)
	b.write("towns.geojson", `{"type":"FeatureCollection","features":[{"type":"Feature","properties":`+properties+
		`,"geometry":`+geometry+`}]}`)
	model := townModel()
	model.Services[0].Layers[0].Properties = nil
	b.activate("digest-1", model)
	return b
}

func TestOmittedPropertiesAreNamedInAHeader(t *testing.T) {
	b := serveFeature(t, `{"name":"a","größe, m":"`+strings.Repeat("x", 8_000_000)+`"}`, `{"type":"Point","coordinates":[1,1]}`)
	for _, origin := range []string{"drawn", "cached"} {
		got := b.get(townTileset + "/0/0/0")
		header := got.Header.Get("Honua-Omitted-Properties")
		if tags := tiles.Decode(t, got.body).Features[0].Tags; len(tags) != 1 || header != "gr%C3%B6%C3%9Fe%2C%20m" {
			t.Errorf("the %s tile has %d values, and omits %q", origin, len(tags), header)
		}
	}
	if list := nameList(slices.Repeat([]string{"column"}, 1000)); len(list) > 1100 || !strings.HasSuffix(list, "column,*") {
		t.Errorf("a long list is %s", list)
	}
}

func TestTooManyOverlappingPolygonsAreRefused(t *testing.T) {
	const part = "[[[0,0],[9,0],[9,9],[0,0]]]"
	b := serveFeature(t, "{}", `{"type":"MultiPolygon","coordinates":[`+strings.Repeat(part+",", 360_000)+part+"]}")
	got := b.get(townTileset + "/0/0/0")
	if got.StatusCode != http.StatusBadRequest || !strings.Contains(string(got.body), "too many overlapping polygons") {
		t.Errorf("%s %.200q", got.Status, got.body)
	}
}
