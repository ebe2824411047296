package index

import (
	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

const (
	// minOutlineBytes is the minimum GeoJSON size of a cached geometry: about 1,500 vertices.
	minOutlineBytes = 32 << 10
	// outlineCacheBytes has room for four million vertices.
	outlineCacheBytes = 64 << 20
)

// OutlineCache holds the large geometries of recent tiles, so that further tiles need not parse them. The indexes of a node
// share one.
type OutlineCache struct {
	outlines *lru.Cache[outlineKey, *mvt.Outline]
}

type outlineKey struct {
	index   *Index
	feature int
}

// NewOutlineCache returns an empty cache.
func NewOutlineCache() *OutlineCache {
	return &OutlineCache{outlines: lru.New[outlineKey, *mvt.Outline](4*outlineCacheBytes/minOutlineBytes, outlineCacheBytes)}
}

// get returns the outline of a feature, or nil if it consists of points.
func (c *OutlineCache) get(x *Index, feature int) *mvt.Outline {
	key := outlineKey{x, feature}
	outline, found := c.outlines.Get(key)
	if found {
		return outline
	}
	lines, polygons := new(geojson.Decoder).Decode(x.Geometry(feature))
	outline = mvt.NewOutline(orb.Collection{orb.MultiLineString(lines), orb.MultiPolygon(polygons)})
	if outline == nil {
		outline = mvt.NewOutline(x.Shape(feature))
	}
	if outline != nil {
		x.outlines.Store(c)
		c.outlines.Add(key, outline, outline.Size())
	}
	return outline
}

// forget drops the outlines of a closed index.
func (c *OutlineCache) forget(x *Index) {
	c.outlines.RemoveFunc(func(key outlineKey) bool { return key.index == x })
}
