package index

import (
	"bytes"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

const (
	// minCachedBytes is the minimum GeoJSON size of a cached geometry: about 1,500 vertices.
	minCachedBytes = 32 << 10
	// geometryCacheBytes has room for four million vertices.
	geometryCacheBytes = 64 << 20
)

// GeometryCache holds the large geometries of recent tiles and searches, so that further ones need not parse them. The
// indexes of a node share one.
type GeometryCache struct {
	entries *lru.Cache[geometryKey, cachedGeometry]
}

type geometryKey struct {
	index   *Index
	feature int
	forTile bool
}

// cachedGeometry has the field that its key asks for. An outline is rounded, so it cannot decide a search.
type cachedGeometry struct {
	outline *mvt.Outline
	shape   orb.Geometry
}

// NewGeometryCache returns an empty cache.
func NewGeometryCache() *GeometryCache {
	return &GeometryCache{entries: lru.New[geometryKey, cachedGeometry](4*geometryCacheBytes/minCachedBytes, geometryCacheBytes)}
}

// CacheGeometriesIn makes the index use a cache until it is closed. Without one, it parses a geometry for each request.
func (x *Index) CacheGeometriesIn(cache *GeometryCache) { x.geometries.Store(cache) }

// cached returns a geometry from the cache, or else from parse, which also returns its size in memory.
func (x *Index) cached(key geometryKey, parse func() (cachedGeometry, int)) cachedGeometry {
	cache := x.geometries.Load()
	if cache == nil {
		geometry, _ := parse()
		return geometry
	}
	geometry, found := cache.entries.Get(key)
	if !found {
		var size int
		geometry, size = parse()
		cache.entries.Add(key, geometry, size)
	}
	return geometry
}

// outline returns a large feature's geometry for tiles, or nil if it consists of points.
func (x *Index) outline(feature int) *mvt.Outline {
	return x.cached(geometryKey{x, feature, true}, func() (cachedGeometry, int) {
		lines, polygons := new(geojson.Decoder).Decode(x.Geometry(feature))
		outline := mvt.NewOutline(orb.Collection{orb.MultiLineString(lines), orb.MultiPolygon(polygons)})
		if outline == nil {
			outline = mvt.NewOutline(x.Shape(feature))
		}
		if outline == nil {
			return cachedGeometry{}, 0
		}
		return cachedGeometry{outline: outline}, outline.Size()
	}).outline
}

// sharedShape is Shape for a caller that does not change the geometry.
func (x *Index) sharedShape(feature int) orb.Geometry {
	text := x.Geometry(feature)
	if len(text) < minCachedBytes {
		return x.Shape(feature)
	}
	return x.cached(geometryKey{x, feature, false}, func() (cachedGeometry, int) {
		const bytesOfArray = 24 // at most, for a position, a ring or a part
		return cachedGeometry{shape: x.Shape(feature)}, bytesOfArray * bytes.Count(text, []byte("["))
	}).shape
}

// forget drops the geometries of a closed index.
func (c *GeometryCache) forget(x *Index) {
	c.entries.RemoveFunc(func(key geometryKey) bool { return key.index == x })
}
