package locate

import (
	"bytes"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// SplitPair returns the two coordinates of a cell such as "48.85, 2.35" or "(48,85; 2,35)", in their order.
func SplitPair(text []byte) (first, second []byte, ok bool) {
	const longest = 80
	if len(text) > longest {
		return nil, nil, false
	}
	text = bytes.Trim(text, " \t()[]")
	if len(text) == 0 || !bytes.ContainsAny(text[:1], "0123456789+-.NSEW\xe2") || IsGeometry(text) { // \xe2 begins the minus sign
		return nil, nil, false
	}
	for _, separator := range []string{";", ", ", ",", " "} {
		if bytes.Count(text, []byte(separator)) == 1 {
			return bytes.Cut(text, []byte(separator))
		}
	}
	return nil, nil, false
}

var (
	eastFirstName  = lazyregexp.New(`(lon|lng|long|longitude)lat|east(ing)?north`)
	northFirstName = lazyregexp.New(`lat(itude)?(lon|lng)|north(ing)?east`)
)

// PairOrder says which coordinate comes first in a column, and whether its name says so. Otherwise it returns what reviews
// and the dialects before dialects.StatedAxes assume: degrees begin with the latitude, as in ISO 6709 and on web maps, and
// projected coordinates with the easting.
func PairOrder(name string, projected bool, dialect model.Dialect) (eastFirst, named bool) {
	joined := strings.Join(words(name), "")
	switch {
	case dialect >= dialects.AxisNames && joined == "coordonneesxy":
		// The French schemas for open data define this one. Other names with XY often have the latitude first.
		return true, true
	case eastFirstName().MatchString(joined):
		return true, true
	case northFirstName().MatchString(joined):
		return false, true
	}
	return projected, false
}

// HasCoordinatePair reports whether a text has two numbers close together that are as precise as coordinates are.
func HasCoordinatePair(text []byte) bool {
	const maxGap = 100
	previous := -maxGap
	for point := range text {
		if text[point] != '.' {
			continue
		}
		before := bytes.TrimRight(text[:point], "0123456789")
		after := bytes.TrimLeft(text[point+1:], "0123456789")
		whole := point - len(before)
		decimals := len(text) - point - 1 - len(after)
		isVersion := bytes.HasSuffix(before, []byte(".")) || bytes.HasPrefix(after, []byte("."))
		isTime := bytes.HasPrefix(after, []byte("Z"))
		isPrecise := whole > 0 && (decimals >= 3 || (whole >= 5 && decimals > 0))
		if !isPrecise || isVersion || isTime {
			continue
		}
		if point-previous < maxGap {
			return true
		}
		previous = point
	}
	return false
}
