package postgis

import (
	"context"
	"errors"
	"math"
	"strconv"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// errNotConverted means that a geometry is outside its CRS, or where longitudes wrap around. The database decides then.
var errNotConverted = errors.New("the node cannot convert a geometry")

// converter converts geometries to WGS 84. It is linear within cells of a grid, which is accurate to a fraction of a tile's
// unit, and saves most calls of the projection.
type converter struct {
	toDegrees, fromDegrees projection.Function
	cellsPerUnit           float64

	linearCell // that of the last position
	cells      map[orb.Point]linearCell
}

// linearCell is the projection within one cell.
type linearCell struct {
	cell        orb.Point // its column and row
	centre      orb.Point // in degrees
	east, north orb.Point // the steps to the next cells
}

// newConverter returns nil for a CRS that the node does not know.
func newConverter(srid int, worldWidth float64, zoom int) *converter {
	cellsAroundWorld := math.Ldexp(1, 12+zoom/2) // the error grows with the square of their size
	toDegrees, known := projection.Between(srid, geo.WGS84)
	if !known {
		return nil
	}
	fromDegrees, _ := projection.Between(geo.WGS84, srid)
	return &converter{
		toDegrees: toDegrees, fromDegrees: fromDegrees, cellsPerUnit: cellsAroundWorld / worldWidth,
		cell: orb.Point{math.NaN()}, cells: map[orb.Point]linearCell{},
	}
}

// chooseConverter lets the node convert geometries if the database puts a sample at the same place in the tile. It may
// have another definition of the CRS, or a grid for the datum shift.
func (c *coarseScan) chooseConverter(ctx context.Context) error {
	p := c.mapping
	if c.keepsCRS() || p.pole != 0 { // see polarInDegrees
		return nil
	}
	candidate := newConverter(p.srid, p.around(), c.tile.Matrix)
	if candidate == nil {
		return nil
	}
	x, y := c.samplePosition()
	rounding := math.Pow10(-decimalsFor(c.tile, p.around()))
	ours := []orb.Point{{x + rounding, y + rounding}}
	if !candidate.convertPath(ours) {
		return nil
	}
	s := newStatement()
	s.results = p.formats[:1]
	s.add("SELECT ", p.function("ST_Transform"), "(")
	s.bindBox(p, geo.BBox{MinX: x, MinY: y, MaxX: x, MaxY: y}, p.srid)
	s.add(", ", strconv.Itoa(geo.WebMercator), ")")
	theirs, err := c.source.first(ctx, c.conn, s)
	if err != nil && !isUnconvertible(err) {
		return err
	}
	toMercator, _ := projection.Between(geo.WGS84, geo.WebMercator)
	ourX, ourY := toMercator(ours[0][0], ours[0][1])
	theirX, theirY, converted := wkb.Point(theirs)
	world := geo.WorldWidth(geo.WebMercator)
	distance := math.Hypot(math.Remainder(ourX-theirX, world), ourY-theirY)
	if converted && distance < math.Ldexp(world/mvt.Extent, -c.tile.Matrix) {
		c.converter = candidate
	}
	return nil
}

// samplePosition returns the centre of the tile in the table's CRS, moved into the table's extent if that is known.
func (c *coarseScan) samplePosition() (x, y float64) {
	area := c.tile.Box(0)
	fromMercator, _ := projection.Between(geo.WebMercator, c.mapping.srid)
	x, y = fromMercator((area.MinX+area.MaxX)/2, (area.MinY+area.MaxY)/2)
	extent := c.stats.extent
	switch {
	case c.stats.rows == 0:
		return x, y
	case math.IsNaN(x + y):
		return extent.MinX, extent.MinY
	}
	return max(extent.MinX, min(extent.MaxX, x)), max(extent.MinY, min(extent.MaxY, y))
}

// convert converts a geometry in place, or returns false; see errNotConverted.
func (c *converter) convert(geometry *wkb.TWKBDecoder) bool {
	ok := c.convertPath(geometry.Points)
	for _, line := range geometry.Lines {
		ok = ok && c.convertPath(line)
	}
	for _, polygon := range geometry.Polygons {
		for _, ring := range polygon {
			ok = ok && c.convertPath(ring)
		}
	}
	return ok
}

func (c *converter) convertPath(path []orb.Point) bool {
	for i := range path {
		at := &path[i]
		x := at[0] * c.cellsPerUnit
		y := at[1] * c.cellsPerUnit
		cell := orb.Point{math.Floor(x + 0.5), math.Floor(y + 0.5)}
		if cell != c.cell && !c.enter(cell) {
			return false
		}
		dx := x - cell[0]
		dy := y - cell[1]
		at[0] = c.centre[0] + dx*c.east[0] + dy*c.north[0]
		at[1] = c.centre[1] + dx*c.east[1] + dy*c.north[1]
		if i > 0 && math.Abs(at[0]-path[i-1][0]) > 180 {
			return false
		}
	}
	return true
}

// enter makes a cell the current one; see linearise.
func (c *converter) enter(cell orb.Point) bool {
	const maxCells = 1 << 16
	if known, found := c.cells[cell]; found {
		c.linearCell = known
		return true
	}
	if !c.linearise(cell) {
		return false
	}
	if len(c.cells) == maxCells {
		clear(c.cells)
	}
	c.cells[cell] = c.linearCell
	return true
}

// linearise samples the projection in a cell. It returns false where that is not reversible or not continuous.
func (c *converter) linearise(cell orb.Point) bool {
	size := 1 / c.cellsPerUnit
	x := cell[0] * size
	y := cell[1] * size
	c.cell = cell
	c.centre[0], c.centre[1] = c.toDegrees(x, y)
	stepTo := func(x, y float64) orb.Point {
		longitude, latitude := c.toDegrees(x, y)
		return orb.Point{longitude - c.centre[0], latitude - c.centre[1]}
	}
	c.east = stepTo(x+size, y)
	c.north = stepTo(x, y+size)
	backX, backY := c.fromDegrees(c.centre[0], c.centre[1])
	return math.Abs(backX-x)+math.Abs(backY-y) < size && math.Abs(c.east[0])+math.Abs(c.north[0]) < 5
}
