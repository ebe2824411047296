package geo

import (
	"math"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
)

// NoLimit is the value of Query.Limit that selects all features.
const NoLimit = math.MaxInt32

// Query selects a page of a layer's features. The conditions are joined by AND.
type Query struct {
	Limit  int         // most features to return, at least 1
	Offset int         // matching features to pass over, 0 or more
	From   *Cursor     // where the page begins, or ends; nil: at the first feature. If it is set, Offset is 0
	BBox   *BBox       // nil: everywhere
	Where  *cql.Filter // nil: everything
	Sort   []Sort      // empty: the layer's own order
	CRS    CRS         // system of the returned geometries; zero: CRS84
	// Columns are the only properties that the features have; nil: all of the layer's. Where and Sort may use others.
	Columns map[string]bool
	// SkipGeometry means that the geometry of each feature is null. BBox and Where still use it.
	SkipGeometry bool
}

// BBox is a box that includes its boundary. X is always easting or longitude and Y northing or latitude, even if the
// official axis order of the system differs. A box in degrees whose MinX is greater than MaxX crosses the antimeridian.
type BBox struct {
	MinX, MinY, MaxX, MaxY float64
	SRID                   int // EPSG code of the coordinates; 0 stands for WGS84
}

// EPSG returns the EPSG code of the coordinates.
func (b BBox) EPSG() int { return epsg(b.SRID) }

// Parts splits a box that crosses the antimeridian into two that do not. Any other box is returned as it is.
func (b BBox) Parts() []BBox {
	if b.MinX <= b.MaxX {
		return []BBox{b}
	}
	return []BBox{{b.MinX, b.MinY, 180, b.MaxY, b.SRID}, {-180, b.MinY, b.MaxX, b.MaxY, b.SRID}}
}

// Page is the result of a query.
type Page struct {
	Matched  int // all features that meet the conditions, without limit and offset; -1 if not known
	Returned int // features emitted

	// Keyed says that the layer is ordered by a unique key, so that pages continue from a feature. Next and Previous are
	// the beginnings of the neighbouring pages, or nil if there are none. If Keyed is false, pages continue from offsets.
	Keyed          bool
	Next, Previous *Cursor
}

// SetCursors sets the cursors of a page of a keyed layer. first and last are the keys of the page's features in the order of
// the layer, and more says that another feature follows in the direction of reading. If the source did not count the
// matching features, the number comes from the cursor.
func (p *Page) SetCursors(q Query, key, first, last string, more bool) {
	p.Keyed = true
	backwards := q.From != nil && q.From.Before
	passed := q.Offset // features before the page
	if q.From != nil {
		passed = q.From.Passed
		if backwards {
			passed = max(0, passed-p.Returned)
		}
		switch {
		case p.Matched >= 0:
		case !more && !backwards:
			p.Matched = passed + p.Returned
		default:
			p.Matched = q.From.Matched
		}
	}
	if p.Returned == 0 {
		return
	}
	if more || backwards { // a page that was read backwards has a feature after it
		p.Next = &Cursor{Key: key, Value: last, Passed: passed + p.Returned, Matched: p.Matched}
	}
	hasPrevious := q.From != nil || q.Offset > 0
	if backwards {
		hasPrevious = more
	}
	if hasPrevious {
		p.Previous = &Cursor{Key: key, Value: first, Before: true, Passed: passed, Matched: p.Matched}
	}
}
