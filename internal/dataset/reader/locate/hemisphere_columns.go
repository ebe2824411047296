package locate

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

// letterColumns are the columns that may have the hemisphere of each row, as in 104.9,W. Values that are none are ignored.
type letterColumns struct {
	columns []letterColumn
	// hasSigns means that a coordinate of the file has a minus sign.
	hasSigns bool
}

type letterColumn struct {
	index int
	name  string
	// isCertain is false if the column could as well have the side of a street.
	isCertain bool
	// o is what the letter O means, or eastOrWest if the headings leave that open.
	o direction
	// changed counts the coordinates that the column has made negative, and unclear its letters O that may mean west.
	changed, unclear int
}

// findLetterColumns goes by names and positions, because a column of directions has the same values.
func findLetterColumns(x, y string, columns []string) (found letterColumns) {
	xAt := slices.Index(columns, x)
	yAt := slices.Index(columns, y)
	follows := func(i int) bool { return i > 0 && (i-1 == xAt || i-1 == yAt) }
	alternates := xAt >= 0 && yAt >= 0 && max(xAt-yAt, yAt-xAt) == 2 // as in lat,dir,lon,dir
	hasBothAxes := slices.ContainsFunc(columns, isNamedEastWest) && slices.ContainsFunc(columns, isNamedNorthSouth)
	o, err := directionByLanguage(x, words(x))
	if err != nil {
		o = eastOrWest
	}
	for i, name := range columns {
		isLetters := isNamedEastWest(name) || isNamedNorthSouth(name)
		isCertain := namesHemisphere(name) || (follows(i) && (alternates || isLetters)) || (isLetters && hasBothAxes)
		if i != xAt && i != yAt && (isCertain || isLetters) {
			found.columns = append(found.columns, letterColumn{index: i, name: name, isCertain: isCertain, o: o})
		}
	}
	return found
}

func isNamedEastWest(name string) bool {
	return slices.Contains([]string{"ew", "we", "eo", "ow", "eorw", "eastwest", "westeast"}, strings.Join(words(name), ""))
}

func isNamedNorthSouth(name string) bool {
	return slices.Contains([]string{"ns", "sn", "nors", "northsouth"}, strings.Join(words(name), ""))
}

// namesHemisphere reports whether a name is like hemisphere, lon_dir, "Lat N/S" or GPSLongitudeRef.
func namesHemisphere(name string) bool {
	var hasAxis, hasQualifier bool
	for _, word := range words(name) {
		switch strings.TrimPrefix(word, "gps") {
		case "hem", "hemi", "hemisphere", "hemisphäre", "hémisphère", "hemisferio", "hemisfério", "emisfero", "halbkugel":
			return true
		case "lat", "latitude", "latitud", "lon", "long", "lng", "longitude", "longitud":
			hasAxis = true
		case "dir", "direction", "ref", "indicator", "cardinal", "ew", "ns", "w", "s":
			hasQualifier = true
		}
	}
	return hasAxis && hasQualifier
}

func (l *letterColumns) apply(x, y *Coordinate, valueOf func(column int) []byte) {
	l.hasSigns = l.hasSigns || x.hasMinus() || y.hasMinus()
	for i := range l.columns {
		c := &l.columns[i]
		isWest, isSouth := c.read(valueOf(c.index))
		if isWest && x.negate() {
			c.changed++
		}
		if isSouth && y.negate() {
			c.changed++
		}
	}
}

// read says which of the negative hemispheres a cell names.
func (c *letterColumn) read(text []byte) (isWest, isSouth bool) {
	word := strings.ToLower(string(bytes.Trim(text, " \t°.")))
	if len(word) == 2 && strings.ContainsAny(word[:1], "ns") && strings.ContainsAny(word[1:], "ew") { // one column for both
		return word[1] == 'w', word[0] == 's'
	}
	stated := directionOf(strings.TrimSuffix(word, "ern"))
	if stated == eastOrWest {
		stated = c.o
	}
	if stated == eastOrWest {
		c.unclear++
	}
	return stated == west, stated == south
}

// report fails if a column has changed a coordinate although it may mean something else.
func (l *letterColumns) report(warn func(reader.Warning)) error {
	const otherwise = "if it means something else, give it another name or place"
	for _, c := range l.columns {
		switch {
		case c.unclear > 0 && !l.hasSigns:
			return fmt.Errorf("the O in column %.100q can mean east or west; write E or W", c.name)
		case c.changed == 0:
			continue
		case l.hasSigns:
			return fmt.Errorf("column %.100q says west or south, but only some coordinates have a minus sign; give it to all or none; %s", c.name, otherwise)
		case !c.isCertain:
			return fmt.Errorf("column %.100q may have the hemispheres of the coordinates; if so, name it hemisphere; %s", c.name, otherwise)
		}
		warn(reader.Warning{
			Code: "hemisphere_column", Column: c.name,
			Message: fmt.Sprintf("where column %.100q says west or south, the degrees are read as negative", c.name),
		})
	}
	return nil
}
