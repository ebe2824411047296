package ogc

import (
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// tilesetOf is a tileset as clients read it.
type tilesetOf struct {
	DataType string `json:"dataType"`
	CRS      string `json:"crs"`
	URI      string `json:"tileMatrixSetURI"`
	Links    []struct {
		link

		Templated bool `json:"templated"`
	} `json:"links"`
}

func (t tilesetOf) find(rel string) link {
	for _, l := range t.Links {
		if l.Rel == rel {
			return l.link
		}
	}
	return link{}
}

// eachTileset calls look with the tileset of every collection, found by links.
func (s *suite) eachTileset(look func(c collection, t tilesetOf)) {
	s.Helper()
	for _, c := range s.collections() {
		l, ok := find(c.Links, "http://www.opengis.net/def/rel/ogc/1.0/tilesets-vector")
		self, _ := find(c.Links, "self")
		if !ok || l.Href != self.Href+"/tiles" {
			s.Fatalf("%s: %+v", c.ID, l)
		}
		list := decode[struct{ Tilesets []tilesetOf }](s.T, s.get(s.path(l)))
		if len(list.Tilesets) != 1 {
			s.Fatalf("%s: %+v", c.ID, list)
		}
		if one := list.Tilesets[0]; one.DataType != "vector" || one.CRS != mercatorURI || one.URI != matrixSetURI || one.find("self").Href != l.Href+"/WebMercatorQuad" {
			s.Errorf("%s: %+v", c.ID, one)
		}
		look(c, decode[tilesetOf](s.T, s.get(s.path(list.Tilesets[0].find("self")))))
	}
}

func (s *suite) tilesetsList() { s.eachTileset(func(collection, tilesetOf) {}) }

// tilesetDescription checks that a tileset links to its tiles, with variables in the URL, and to the matching
// definition of the tile matrices.
func (s *suite) tilesetDescription() {
	s.eachTileset(func(c collection, t tilesetOf) {
		item := t.find("item")
		if t.DataType != "vector" || t.URI != matrixSetURI || item.Type != typeTile || !strings.Contains(item.Href, "/{tileMatrix}/{tileRow}/{tileCol}?v=") {
			s.Errorf("%s: %+v", c.ID, t)
		}
		if i := slices.IndexFunc(t.Links, func(l struct {
			link

			Templated bool `json:"templated"`
		}) bool {
			return l.Rel == "item"
		}); i < 0 || !t.Links[i].Templated {
			s.Errorf("%s: the link to tiles is not said to have variables", c.ID)
		}
		matrices := decode[struct {
			ID           string
			CRS          string
			TileMatrices []struct {
				ID                                   string
				CellSize, ScaleDenominator           float64
				PointOfOrigin                        []float64
				TileWidth, MatrixWidth, MatrixHeight int
			}
		}](s.T, s.get(s.path(t.find("http://www.opengis.net/def/rel/ogc/1.0/tiling-scheme"))))
		if matrices.ID != "WebMercatorQuad" || matrices.CRS != t.CRS || len(matrices.TileMatrices) != 25 {
			s.Fatalf("%+v", matrices)
		}
		if ten := matrices.TileMatrices[10]; ten.ID != "10" || math.Abs(ten.ScaleDenominator-545978.773465544) > 1e-6 || math.Abs(ten.CellSize-152.874056570352) > 1e-9 ||
			ten.MatrixWidth != 1024 || ten.MatrixHeight != 1024 || ten.TileWidth != 256 || ten.PointOfOrigin[0] != -20037508.3427892 {
			s.Errorf("%+v", ten)
		}
		tileJSON := decode[struct {
			TileJSON string
			Tiles    []string
			Layers   []struct {
				ID     string
				Fields map[string]string
			} `json:"vector_layers"`
		}](s.T, s.get(s.path(t.find("alternate"))))
		if tileJSON.TileJSON != "3.0.0" || len(tileJSON.Tiles) != 1 || len(tileJSON.Layers) != 1 || tileJSON.Layers[0].ID != c.ID || len(tileJSON.Layers[0].Fields) == 0 {
			s.Errorf("%s: %+v", c.ID, tileJSON)
		}
	})
}

// tilePath returns the path of a tile, made from the tileset's link with variables.
func (s *suite) tilePath(t tilesetOf, matrix, row, column any) string {
	path := s.path(t.find("item"))
	return strings.NewReplacer("{tileMatrix}", fmt.Sprint(matrix), "{tileRow}", fmt.Sprint(row), "{tileCol}", fmt.Sprint(column)).Replace(path)
}

func (s *suite) tilesByTemplate() {
	s.eachTileset(func(c collection, t tilesetOf) {
		if got := s.get(s.tilePath(t, 0, 0, 0)); got.StatusCode != http.StatusOK || got.Header.Get("Content-Type") != typeTile {
			s.Errorf("%s: %s", c.ID, got.Status)
		}
	})
}

// tileContent checks that a tile has the same features as the collection at the same places, and that a tile of the
// next level has those of its quarter.
func (s *suite) tileContent() {
	s.eachTileset(func(c collection, t tilesetOf) {
		features := decode[featurePage](s.T, s.get(s.items(c)+"?limit=1000")).Features
		found := map[string]tiles.Feature{}
		name := map[bool]string{true: "kind", false: "name"}[c.ID == "places"]
		layer := tiles.Decode(s.T, s.get(s.tilePath(t, 0, 0, 0)).body)
		if layer.Name != c.ID || layer.Extent != 4096 || layer.Version != 2 {
			s.Errorf("%s: %s %d %d", c.ID, layer.Name, layer.Extent, layer.Version)
		}
		for _, f := range layer.Features {
			found[fmt.Sprint(f.Tags[name])] = f
		}
		for _, f := range features {
			in, there := found[fmt.Sprint(f.Properties[name])]
			if there != (string(f.Geometry) != "null") {
				s.Errorf("%s: %v is missing, or has a place", c.ID, f.Properties[name])
				continue
			}
			for property, value := range f.Properties {
				_, isText := value.(string) // times can be written in several ways
				if _, isObject := value.(map[string]any); there && value != nil && !isObject && (!isText || property == name) && in.Tags[property] != value {
					s.Errorf("%s: %v has %s %v, not %v", c.ID, f.Properties[name], property, in.Tags[property], value)
				}
			}
			if all := positions(s.T, f.Geometry); there && len(all) == 1 {
				x := math.Round((all[0][0] + 180) / 360 * 4096)
				if at := in.Paths[0][0]; math.Abs(float64(at[0])-x) > 1 || math.Abs(float64(at[1])-2048) > 1 {
					s.Errorf("%s: %v is at %v", c.ID, all, at)
				}
			}
		}
		east := tiles.Decode(s.T, s.get(s.tilePath(t, 1, 0, 1)).body)
		for _, f := range east.Features {
			for _, path := range f.Paths {
				for _, at := range path {
					if at[0] < -256 || at[0] > 4096+256 || at[1] < -256 || at[1] > 4096+256 {
						s.Errorf("%s: %v is at %v", c.ID, f.Tags, at)
					}
				}
			}
		}
	})
}

// tileErrors checks that a tile outside the tile matrices is not found, and that one without features is empty.
func (s *suite) tileErrors() {
	s.eachTileset(func(c collection, t tilesetOf) {
		for _, at := range [][3]any{{25, 0, 0}, {1, 2, 0}, {1, 0, 2}, {0, -1, 0}, {"x", 0, 0}, {"01", 0, 0}, {1, "0.5", 0}} {
			if got := s.get(s.tilePath(t, at[0], at[1], at[2])); got.StatusCode != http.StatusNotFound {
				s.Errorf("%s: %v: %s", c.ID, at, got.Status)
			}
		}
		if got := s.get(s.tilePath(t, 10, 0, 0)); got.StatusCode != http.StatusNoContent || len(got.body) != 0 {
			s.Errorf("%s: an empty tile: %s", c.ID, got.Status)
		}
		self := s.path(t.find("self"))
		for _, path := range []string{strings.Replace(self, "WebMercatorQuad", "WorldCRS84Quad", 1), self + "/0", self + "/0/0", self + "/0/0/0/0"} {
			if got := s.get(path); got.StatusCode != http.StatusNotFound {
				s.Errorf("%s: %s", path, got.Status)
			}
		}
	})
}

// tileParameters checks that matrix, row and column are described as the standard requires.
func (s *suite) tileParameters(name, kind string) {
	const path = "/collections/{collectionId}/tiles/WebMercatorQuad/{tileMatrix}/{tileRow}/{tileCol}"
	references, _ := dig(s.definition(), "paths", path, "get", "parameters").([]any)
	if !slices.ContainsFunc(references, func(r any) bool { return dig(r, "$ref") == "#/components/parameters/"+name }) {
		s.Errorf("%s is not described", name)
	}
	if p := dig(s.definition(), "components", "parameters", name); dig(p, "in") != "path" || dig(p, "required") != true || dig(p, "schema", "type") != kind {
		s.Errorf("%v", p)
	}
}

// tileOperations checks that the ids of the operations end as the standard requires.
func (s *suite) tileOperations() {
	var ids []string
	for _, item := range s.openAPI().Paths.Map() {
		ids = append(ids, item.Get.OperationID)
	}
	for _, end := range []string{".collection.vector.getTileSetsList", ".collection.vector.getTileSet", ".collection.vector.getTile", "getTileMatrixSetsList", "getTileMatrixSet"} {
		if !slices.ContainsFunc(ids, func(id string) bool { return strings.HasSuffix(id, end) }) {
			s.Errorf("no operation ends in %s", end)
		}
	}
}

// tileFilters checks that the parameters that select features also work for tiles, and that an unchanged tile is not
// sent again.
func (s *suite) tileFilters() {
	s.eachTileset(func(c collection, t tilesetOf) {
		if c.ID != "towns" {
			return
		}
		path := s.tilePath(t, 0, 0, 0)
		for query, want := range map[string]int{"?port=true": 50, "?filter=" + url.QueryEscape("size < 50"): 5, "?datetime=2000-01-05": 1, "?f=mvt": 100} {
			if layer := tiles.Decode(s.T, s.get(path+query).body); len(layer.Features) != want {
				s.Errorf("%s: %d features", query, len(layer.Features))
			}
		}
		whole := tiles.Decode(s.T, s.get(path).body)
		for query, left := range map[string][]string{"?properties=": nil, "?properties=size,name": {"name", "size"}} {
			some := tiles.Decode(s.T, s.get(path+query).body)
			for i, f := range some.Features {
				if !slices.Equal(slices.Sorted(maps.Keys(f.Tags)), left) || (len(left) > 0 && (f.Tags["name"] != whole.Features[i].Tags["name"] || f.Tags["size"] != whole.Features[i].Tags["size"])) {
					s.Errorf("%s: %v instead of %v", query, f.Tags, whole.Features[i].Tags)
				}
				if other := whole.Features[i]; f.ID != other.ID || !reflect.DeepEqual(f.Paths, other.Paths) {
					s.Errorf("%s: %v at %v instead of %v at %v", query, f.ID, f.Paths, other.ID, other.Paths)
				}
			}
		}
		s.refused(path + "?properties=nothing")
		s.refused(path + "?limit=1")
		s.refused(path + "?filter=x")
		etag := s.get(path).Header.Get("ETag")
		if got := s.get(path, "If-None-Match", etag); etag == "" || got.StatusCode != http.StatusNotModified {
			s.Errorf("%q: %s", etag, got.Status)
		}
		if got := s.get(path, "Accept", "text/html,*/*;q=0.8"); got.Header.Get("Content-Type") != typeTile {
			s.Errorf("a browser gets %s", got.Header.Get("Content-Type"))
		}
	})
}

// TileJSON has no bounds across the antimeridian: clients would ask for no tile.
func TestBoundsOfTilesAcrossTheAntimeridian(t *testing.T) {
	b := townBench(t, nil)
	model := townModel()
	model.Services[0].Layers[0].BBox = []float64{174.8, -20, -175.2, -10}
	b.activate("digest-2", model)
	tiles := decode[struct{ Bounds []float64 }](t, b.get("/ogc/collections/towns/tiles/WebMercatorQuad?f=tilejson"))
	if !slices.Equal(tiles.Bounds, []float64{-180, -20, 180, -10}) {
		t.Errorf("the bounds are %v", tiles.Bounds)
	}
	got := b.get("/ogc/collections/towns/tiles/WebMercatorQuad/0/0/0.pbf")
	if got.StatusCode != http.StatusNotFound || !strings.Contains(string(got.body), "without .pbf") {
		t.Errorf("a tile with an ending: %s %s", got.Status, got.body)
	}
}
