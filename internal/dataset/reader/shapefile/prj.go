package shapefile

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
)

const setSRID = "set srid (--srid) to the EPSG code of its CRS"

// findSystem returns the reference system of a file whose shapes are within bound.
func findSystem(p parts, bound orb.Bound, options reader.Options, warn func(reader.Warning)) (reader.System, error) {
	srid := options.SRID
	definition, err := p.text(".prj")
	if err != nil {
		return reader.System{}, err
	}
	if definition == "" {
		isDegrees := func(low, high, limit float64) bool { return math.Abs(low) <= limit || math.Abs(high) <= limit } // one end may be a bad position
		switch {
		case srid != 0:
		case !isDegrees(bound.Min[0], bound.Max[0], 360) || !isDegrees(bound.Min[1], bound.Max[1], 90.001):
			return reader.System{}, reader.Ask(reader.NoGeometryError("it has no .prj, and its coordinates are not degrees; "+setSRID), reader.TrialSRID())
		case options.StatedCRS(): // the same degrees are hundreds of metres apart in two datums
			return reader.System{}, reader.Ask(errors.New("it has no .prj; "+setSRID+", which is 4326 for WGS 84"), reader.TrialSRID())
		default:
			warn(reader.Warning{
				Code:    "no_crs",
				Message: "it has no .prj, and is read as longitudes and latitudes (EPSG:4326); if that is wrong, " + setSRID,
			})
		}
		return reader.System{}, nil
	}
	named := identify(definition)
	if options.StrictImport() { // the importer compares it with srid, as for all formats
		return named, nil
	}
	system, err := projection.ByCode(named.EPSG)
	if err != nil {
		system, err = projection.Parse(definition)
	}
	switch {
	case err != nil && srid == 0:
		return reader.System{}, fmt.Errorf("its .prj cannot be used: %w; %s", err, setSRID)
	case err != nil:
		return reader.System{}, nil //nolint:nilerr // srid is the remedy that the error above names
	case srid != 0 && !agrees(system, srid, bound):
		return reader.System{}, fmt.Errorf("its .prj names the system %.80q, which is not srid %d; leave srid out, or correct the .prj", named.Name, srid)
	}
	named.EPSG = cmp.Or(srid, named.EPSG)
	return named, nil
}

var (
	ownCode = regexp.MustCompile(`(?:AUTHORITY|ID)\["EPSG", ?"?(\d{4,6})"?\]\s*\]$`)
	// Older programs define the system of web maps as Mercator on the ellipsoid, which is up to 20 km off. Only the name tells.
	webMercator = regexp.MustCompile(`(?i)(pseudo|web|google.maps.global|visualisation.crs)[-_ /]+mercator`)
)

// identify finds the name of a system, and its code where that is certain.
func identify(definition string) reader.System {
	system := reader.System{Definition: definition}
	_, rest, _ := strings.Cut(definition, `"`)
	system.Name, _, _ = strings.Cut(rest, `"`)
	code := ownCode.FindStringSubmatch(definition)
	switch {
	case webMercator.MatchString(system.Name):
		system.EPSG = geo.WebMercator
	case code != nil:
		system.EPSG, _ = strconv.Atoi(code[1]) // they are digits
	case strings.HasPrefix(definition, "GEOGCS") && (system.Name == "GCS_WGS_1984" || system.Name == "WGS 84"):
		system.EPSG = geo.WGS84
	}
	return system
}

// agrees reports whether a system and an EPSG code put a box at the same place, within the 10 m of a change of datum.
func agrees(system *projection.System, srid int, bound orb.Bound) bool {
	byCode, known := projection.Between(srid, geo.WGS84)
	degrees, err := projection.ByCode(geo.WGS84)
	if !known || err != nil {
		return false
	}
	for _, p := range []orb.Point{bound.Min, bound.Max} {
		x1, y1 := byCode(p[0], p[1])
		x2, y2 := system.To(degrees)(p[0], p[1])
		if math.Hypot(x1-x2, y1-y2) > 1e-4 || math.IsNaN(x1) != math.IsNaN(x2) {
			return false
		}
	}
	return true
}
