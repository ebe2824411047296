package postgis

import (
	"fmt"
	"math"

	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/trace"
)

// poleOf returns the latitude of the pole on which a CRS is centred, or 0.
func poleOf(srid int) float64 {
	system, err := projection.ByCode(srid)
	if err != nil {
		return 0
	}
	return system.Pole()
}

// polarInDegrees returns SQL that converts a row's geometry from a polar CRS to WGS 84. A wide geometry gets more vertices,
// because its edges bend. One that crosses the antimeridian may enclose the pole, so it is first cut to a disc that has a
// thin slit along the antimeridian, and a hole of about 10 m around the pole.
func (p *mapping) polarInDegrees() string {
	const (
		disc = "%[1]sST_Transform(%[1]sST_Segmentize(%[1]sST_MakeEnvelope(-179.999999, %[4]v, 179.999999, %[5]v, 4326), 30), %[3]d)"
		// An edge is divided into pieces of a 500th of the geometry's diagonal.
		dense = "%[1]sST_Segmentize(s, greatest(1, %[1]sST_Length(%[1]sST_BoundingDiagonal(s)) / 500))"
		width = "%[1]sST_XMax(g) - %[1]sST_XMin(g)"
		slit  = "%[1]sST_Intersection(%[1]sST_MakeValid(" + dense + "), " + disc + ")"
		// Repairing a polygon can leave lines, which its layer must not serve.
		cut = "CASE %[1]sGeometryType(s) WHEN 'GEOMETRYCOLLECTION' THEN " + slit +
			" ELSE %[1]sST_CollectionExtract(" + slit + ", %[1]sST_Dimension(s) + 1) END"
		statement = "(SELECT CASE WHEN %[1]sST_Dimension(s) = 0 THEN g" +
			" WHEN " + width + " >= 180 OR greatest(%[1]sST_YMax(g), -%[1]sST_YMin(g)) > pg_catalog.abs(%[5]v) THEN %[1]sST_Transform(" + cut + ", 4326)" +
			" WHEN " + width + " > %[6]d THEN %[1]sST_Transform(" + dense + ", 4326) ELSE g END" +
			" FROM (SELECT %[2]s AS s, %[1]sST_Transform(%[2]s, 4326) AS g OFFSET 0) g)"
	)
	rim := math.Copysign(60, -p.pole)
	hole := math.Copysign(89.9999, p.pole)
	return fmt.Sprintf(statement, p.table.functions, p.simple(p.searched()), p.srid, rim, hole, trace.MinWidth)
}
