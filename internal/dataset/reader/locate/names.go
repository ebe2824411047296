// Package locate finds geometries among the columns of a table, and reads coordinates as people write them.
//
// What is detected decides what a version serves. So a released rule of detection changes only with a new dialect.
package locate

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// geometryStart matches the beginning of well-known text, of well-known binary in hexadecimal digits, and of GeoJSON.
var geometryStart = lazyregexp.New(`(?i)^\s*((SRID=\d+;)?((MULTI)?(POINT|LINESTRING|POLYGON|CURVE|SURFACE)|GEOMETRYCOLLECTION|CIRCULARSTRING|COMPOUNDCURVE|CURVEPOLYGON)` +
	`\s*Z?M?\s*(\(|EMPTY)|010[1-7]0000[0-9A-F]{34}|\{.*"coordinates")`)

// IsGeometry reports whether a text begins like a geometry.
func IsGeometry(text []byte) bool { return geometryStart().Match(text[:min(len(text), 80)]) }

// IsGeometryName reports whether a name is a usual one for a column of geometries.
func IsGeometryName(name string) bool {
	switch strings.Join(words(name), "") {
	case "wkt", "geometry", "geom", "thegeom", "wktgeom", "geomwkt", "geometrywkt", "wkbgeometry", "geoshape":
		return true
	}
	return false
}

// Axes are the positions of two names that stand for the coordinates of one point.
type Axes struct {
	X, Y int
	// Degrees means that the names say longitude and latitude.
	Degrees bool
	// Qualified means that they say more, as dme_longitude or start_x do.
	Qualified bool
}

// FindAxes returns the names that differ only in the axis. So long_jump is no longitude, unless there is a lat_jump.
func FindAxes(o reader.Options, names []string) []Axes {
	found := findAxes(names, func(name string) []string { return words(o.Normalize(name)) })
	if len(found) > 0 || o.Dialect < dialects.AxisNames {
		return found
	}
	return findAxes(names, func(name string) []string { return plainWords(o.Normalize(name)) })
}

// plainWords is words without the hemisphere, and with the usual word for an axis that is named twice.
func plainWords(name string) (plain []string) {
	for _, word := range words(name) {
		switch {
		case word == "xlongitude", word == "ylatitude":
			plain = append(plain, word[1:])
		case !IsHemisphere(word):
			plain = append(plain, word)
		}
	}
	return plain
}

func findAxes(names []string, split func(name string) []string) (found []Axes) {
	type key struct {
		axis      axis
		qualifier string
	}
	keys := make([]key, len(names))
	columns := map[key][]int{}
	for i, name := range names {
		for _, word := range split(name) {
			if a := axisOf(word); a != noAxis {
				keys[i].axis = max(keys[i].axis, a) // in "X (latitude)", the second word counts
			} else if !isFiller(word) {
				keys[i].qualifier += word
			}
		}
		if len(columns[keys[i]]) < 2 { // two are enough to be ambiguous
			columns[keys[i]] = append(columns[keys[i]], i)
		}
	}
	for x, k := range keys {
		if k.axis == easting || k.axis == longitude {
			for _, y := range columns[key{k.axis + 1, k.qualifier}] {
				found = append(found, Axes{X: x, Y: y, Degrees: k.axis == longitude, Qualified: k.qualifier != ""})
			}
		}
	}
	return found
}

// AskForSRID returns the refusal of coordinates that cannot be degrees, for some reason.
func AskForSRID(reason string) error {
	return reader.Ask(reader.NoGeometryError(reason+"; set srid (--srid) to the EPSG code of their CRS"), reader.TrialSRID())
}

// CheckGridNames refuses columns that are named like the axes of a grid if the layer names no CRS. The metres of a building
// site are small enough to pass for degrees.
func CheckGridNames(o reader.Options, names ...string) error {
	isGridAxis := func(word string) bool {
		return slices.Contains([]string{"easting", "eastings", "northing", "northings", "rechtswert", "hochwert", "ostwert", "nordwert"}, word)
	}
	for _, name := range names {
		if o.StatedAxes() && o.SRID == 0 && slices.ContainsFunc(words(name), isGridAxis) {
			return AskForSRID(fmt.Sprintf("by its name, %.100q has the coordinates of a grid, and no degrees", name))
		}
	}
	return nil
}

type axis int

// Each first axis is followed by its second one.
const (
	noAxis axis = iota
	easting
	northing
	longitude
	latitude
)

func axisOf(word string) axis {
	switch word {
	case "x", "xcoord", "coordx", "easting", "eastings", "rechtswert", "ostwert":
		return easting
	case "y", "ycoord", "coordy", "northing", "northings", "hochwert", "nordwert":
		return northing
	case "lon", "long", "lng", "longitude", "xlong", "xlon", "longitud", "longitudine", "längengrad", "laengengrad", "lengtegraad", "долгота", "経度", "经度", "經度", "경도":
		return longitude
	case "lat", "latitude", "ylat", "latitud", "latitudine", "breitengrad", "breedtegraad", "широта", "緯度", "纬度", "위도": //nolint:misspell // Italian
		return latitude
	}
	return noAxis
}

// isFiller reports whether a word in the name of a coordinate says nothing about what is located.
func isFiller(word string) bool {
	switch word {
	case "deg", "degrees", "dd", "dec", "decimal", "coord", "coordinate", "koordinate", "geo", "point", "wgs", "84", "e", "n":
		return true
	}
	return false
}

// words splits a name such as decimalLatitude or LAT_WGS84, and returns the parts in lower case.
func words(name string) []string {
	var spaced strings.Builder
	previous := ' '
	for _, r := range name {
		if !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			r = ' '
		}
		if (unicode.IsLower(previous) && unicode.IsUpper(r)) || unicode.IsDigit(previous) != unicode.IsDigit(r) {
			spaced.WriteByte(' ')
		}
		spaced.WriteRune(unicode.ToLower(r))
		previous = r
	}
	return strings.Fields(spaced.String())
}
