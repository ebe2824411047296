package csvfile

import (
	"bytes"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// splitPair returns the two coordinates of a cell such as "48.85, 2.35" or "(48,85; 2,35)", in their order.
func splitPair(text []byte) (first, second []byte, ok bool) {
	const longest = 80
	if len(text) > longest {
		return nil, nil, false
	}
	text = bytes.Trim(text, " \t()[]")
	if len(text) == 0 || !bytes.ContainsAny(text[:1], "0123456789+-.NSEW\xe2") || isGeometry(text) { // \xe2 begins the minus sign
		return nil, nil, false
	}
	for _, separator := range []string{";", ", ", ",", " "} {
		if bytes.Count(text, []byte(separator)) == 1 {
			return bytes.Cut(text, []byte(separator))
		}
	}
	return nil, nil, false
}

// isPair reports whether the geometry column of a row has two coordinates.
func (t *table) isPair(cells [][]byte) bool {
	if !t.in.StrictImport() || t.at.wkt < 0 {
		return false
	}
	_, _, ok := splitPair(cells[t.at.wkt])
	return ok
}

var (
	eastFirstName  = lazyregexp.New(`(lon|lng|long|longitude)lat|east(ing)?north`)
	northFirstName = lazyregexp.New(`lat(itude)?(lon|lng)|north(ing)?east`)
)

// orderOfPair says which coordinate comes first in a column, and whether its name says so. Otherwise degrees begin with the
// latitude, as in ISO 6709 and on web maps, and projected coordinates with the easting. The values do not count, because
// then a new row could move all others.
func (t *table) orderOfPair(name string) (eastFirst, named bool) {
	joined := strings.Join(words(name), "")
	switch {
	case eastFirstName().MatchString(joined):
		return true, true
	case northFirstName().MatchString(joined):
		return false, true
	}
	return t.projected, false
}

// pairColumns returns the columns in which most of the first values are two numbers with decimals, or two angles.
func (t *table) pairColumns() (found []location) {
	votes := make([]int, len(t.names))
	var x, y coordinate
	for s, n := t.scanner(t.delimiter), 0; n <= t.above+sampleRows && s.scan(); n++ { // the survey reports errors
		for i, text := range s.cells[:min(len(s.cells), len(t.names))] {
			if s.line <= t.line || cell.IsMissing(bytes.TrimSpace(text)) {
				continue
			}
			first, second, _ := splitPair(text)
			eastFirst, _ := t.orderOfPair(t.names[i])
			precise := bytes.ContainsAny(first, ".,°") && bytes.ContainsAny(second, ".,°")
			if precise && t.readPair(&x, &y, first, second, eastFirst) {
				votes[i] += 2
			} else {
				votes[i]--
			}
		}
	}
	for i, vote := range votes {
		if vote > 0 {
			found = append(found, location{x: -1, y: -1, wkt: i, pair: true})
		}
	}
	return found
}

func (t *table) readPair(x, y *coordinate, first, second []byte, eastFirst bool) bool {
	if eastFirst {
		return t.readCoordinates(x, y, first, second)
	}
	return t.readCoordinates(x, y, second, first)
}

// explainPair says in which order a column with both coordinates is read, unless its name does.
func (t *table) explainPair(name string) {
	eastFirst, named := t.orderOfPair(name)
	switch {
	case named:
	case eastFirst:
		t.out.Warn(reader.Warning{
			Code: "easting_first", Column: name,
			Message: "column " + cell.List([]string{name}) +
				" is read as easting and northing; if the northing comes first, rename it to northing_easting",
		})
	default:
		t.out.Warn(reader.Warning{
			Code: "latitude_first", Column: name,
			Message: "column " + cell.List([]string{name}) +
				" is read as latitude and longitude; if the longitude comes first, rename it to lon_lat",
		})
	}
}
