package projection

import (
	_ "embed" // for the table
	"slices"
	"strings"
	"sync"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// areaTable has the areas of use in the EPSG Geodetic Parameter Dataset of PROJ 9.1: on each line the code of a CRS, and
// south, north, west and east in degrees, separated by tabs. Only checks read it, so it may change without a dialect.
//
//go:embed data/areas.txt.gz
var areaTable []byte

// areasOfUse reads the table at the first use.
var areasOfUse = sync.OnceValue(func() map[int][]area {
	areas := map[int][]area{}
	for line := range strings.Lines(unzip(areaTable)) {
		n := numbers(strings.Fields(line))
		areas[int(n[0])] = append(areas[int(n[0])], area{n[1], n[2], n[3], n[4]})
	}
	return areas
})

// farMargin is how far beyond its area of use a CRS may reach, in degrees. Countries use one UTM zone for all their
// territory.
const farMargin = 5

// Fit says how some positions lie in relation to the area of use of the CRS from which they were converted.
type Fit int

// The values of Fit.
const (
	Fits        Fit = iota // most are in or near the area, or the area is not known
	FarOutside             // most are far from it
	FitsSwapped            // most are outside, and would be inside with their axes swapped
)

// FitOf judges positions in WGS 84 that were converted from the CRS with an EPSG code.
func FitOf(code int, positions []orb.Point) Fit {
	if code == 0 || code == geo.WGS84 { // the usual cases need no table
		return Fits
	}
	rules := RulesOf(model.NewestDialect).Extrapolating()
	areas := areasOfUse()[rules.Horizontal(code)]
	toGrid, known := rules.Between(geo.WGS84, code)
	toDegrees, _ := rules.Between(code, geo.WGS84)
	if len(areas) == 0 || !known {
		return Fits
	}
	covers := func(lon, lat, margin float64) bool {
		return slices.ContainsFunc(areas, func(a area) bool { return a.covers(lon, lat, margin) })
	}
	far := 0
	swapped := 0
	for _, p := range positions {
		if covers(p.Lon(), p.Lat(), 0) {
			continue
		}
		x, y := toGrid(p.Lon(), p.Lat())
		if lon, lat := toDegrees(y, x); covers(lon, lat, 0) {
			swapped++
		}
		if !covers(p.Lon(), p.Lat(), farMargin) {
			far++
		}
	}
	switch {
	case 2*swapped > len(positions):
		return FitsSwapped
	case 2*far > len(positions):
		return FarOutside
	}
	return Fits
}
