package locate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// direction is what a word says about the sign of degrees.
type direction int

const (
	noDirection direction = iota
	east
	west
	north
	south
	eastOrWest // O is Ost and oost, but also oeste and ouest
)

func directionOf(word string) direction {
	switch word {
	case "e", "east", "este", "est", "leste", "ost", "oost", "東経", "东经", "東經", "동경":
		return east
	case "w", "west", "oeste", "ouest", "ovest", "西経", "西经", "西經", "서경":
		return west
	case "n", "north", "norte", "nord", "noord", "北緯", "北纬", "북위":
		return north
	case "s", "south", "sur", "sud", "süd", "sul", "zuid", "南緯", "南纬", "남위":
		return south
	case "o":
		return eastOrWest
	}
	return noDirection
}

// IsHemisphere reports whether a text is only the name or the letter of a hemisphere, such as "°W".
func IsHemisphere(text string) bool {
	parts := words(text)
	return len(parts) == 1 && directionOf(parts[0]) != noDirection
}

// Heading is what a table says about a column of coordinates.
type Heading struct {
	Name string
	// Units is the text below the name, such as degrees_west.
	Units string
}

// Hemispheres gives coordinates the signs that their headings or other columns state. The zero value changes nothing.
type Hemispheres struct {
	x, y    hemisphere
	letters letterColumns
}

// hemisphere is that of one axis.
type hemisphere struct {
	column string
	// side is "west" or "south", or empty if the values are taken as they are.
	side string
	// These count the values without a sign and with one.
	unsigned, signed int
	// conflict is the first line by which there are both.
	conflict int
}

// StatedHemispheres reads the headings of the longitude and the latitude, which are the same for a column of pairs.
// `columns` are the names of all columns.
func StatedHemispheres(o reader.Options, x, y Heading, columns []string) (h Hemispheres, err error) {
	if o.Dialect < dialects.StatedHemispheres || IsProjected(o) {
		return h, nil
	}
	h.letters = findLetterColumns(x.Name, y.Name, columns)
	xWords := words(o.Normalize(x.Name + " " + x.Units))
	yWords := words(o.Normalize(y.Name + " " + y.Units))
	var across, along direction
	if x == y {
		across = statedDirection(xWords, nil, east, west, eastOrWest)
		along = statedDirection(yWords, nil, north, south)
		if across == noDirection || along == noDirection { // one letter, as in geo_s, may mean anything
			return h, nil
		}
	} else {
		across = statedDirection(xWords, yWords, east, west, eastOrWest)
		along = statedDirection(yWords, xWords, north, south)
	}
	if across == eastOrWest {
		across, err = directionByLanguage(x.Name, xWords)
	}
	if across == west && !hasOpposite(x.Name, columns, west, east) {
		h.x = hemisphere{column: x.Name, side: "west"}
	}
	if along == south && !hasOpposite(y.Name, columns, south, north) {
		h.y = hemisphere{column: y.Name, side: "south"}
	}
	return h, err
}

// statedDirection returns the only one of some directions that a heading names. A word that the other axis has too says
// something else, as in lat_s and lon_s for a start. A heading such as "longitude (west is negative)" explains the signs.
func statedDirection(own, other []string, possible ...direction) (stated direction) {
	for _, word := range own {
		found := directionOf(word)
		switch {
		case strings.HasPrefix(word, "neg"), word == "minus":
			return noDirection
		case !slices.Contains(possible, found), slices.Contains(other, word):
		case stated != noDirection && stated != found:
			return noDirection
		default:
			stated = found
		}
	}
	return stated
}

// directionByLanguage says what the letter O means in a heading.
func directionByLanguage(column string, heading []string) (direction, error) {
	for _, word := range heading {
		switch word {
		case "longitud", "longitudine":
			return west, nil
		case "längengrad", "laengengrad", "länge", "lengtegraad":
			return east, nil
		}
	}
	return noDirection, fmt.Errorf("the O in the heading of %.100q can mean east or west; write E or W", column)
}

// hasOpposite reports whether a column is an edge of a bounding box, as west_lon is beside east_lon.
func hasOpposite(name string, columns []string, own, opposite direction) bool {
	without := func(name string, d direction) (rest []string, found bool) {
		all := words(name)
		rest = slices.DeleteFunc(slices.Clone(all), func(word string) bool { return directionOf(word) == d })
		return rest, len(rest) < len(all)
	}
	stem, isNamed := without(name, own)
	return isNamed && slices.ContainsFunc(columns, func(other string) bool {
		rest, found := without(other, opposite)
		return found && slices.Equal(rest, stem)
	})
}

// Apply makes a position negative where its headings or its row say so. valueOf returns the row's text in one of the columns
// that StatedHemispheres got. `line` is 0 if lines mean nothing.
func (h *Hemispheres) Apply(x, y *Coordinate, valueOf func(column int) []byte, line int) {
	h.letters.apply(x, y, valueOf)
	h.x.apply(x, line)
	h.y.apply(y, line)
}

func (c *Coordinate) hasMinus() bool { return len(c.JSON) > 0 && !c.hasLetter && c.Value < 0 }

// negate makes a coordinate negative unless it states its own sign, and reports whether it did.
func (c *Coordinate) negate() bool {
	if len(c.JSON) == 0 || c.hasLetter || c.Value <= 0 {
		return false
	}
	c.Value = -c.Value
	c.JSON = slices.Insert(c.JSON, 0, '-')
	return true
}

func (h *hemisphere) apply(c *Coordinate, line int) {
	switch {
	case h.side == "":
		return
	case c.hasMinus():
		h.signed++
	case c.negate():
		h.unsigned++
	}
	if h.signed > 0 && h.unsigned > 0 {
		h.conflict = cmp.Or(h.conflict, line)
	}
}

// Report says which values Apply has changed. It fails if a column has both signs, because a minus sign may then repeat
// the hemisphere or reverse it.
func (h *Hemispheres) Report(warn func(reader.Warning)) error {
	for _, axis := range []hemisphere{h.x, h.y} {
		if axis.unsigned == 0 {
			continue
		}
		if axis.signed > 0 {
			place := ""
			if axis.conflict > 0 {
				place = fmt.Sprintf("line %d: ", axis.conflict)
			}
			return fmt.Errorf("%sthe heading of %.100q says %s, but only some of its values have a minus sign; give it to all or none, or correct the heading",
				place, axis.column, axis.side)
		}
		warn(reader.Warning{
			Code: "hemisphere_" + axis.side, Column: axis.column,
			Message: fmt.Sprintf("the heading of %.100q says %s, so those degrees are read as negative", axis.column, axis.side),
		})
	}
	return h.letters.report(warn)
}
