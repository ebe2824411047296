package locate

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"
	"strings"

	runewidth "golang.org/x/text/width"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// IsProjected reports whether the layer's srid names a CRS whose coordinates are not degrees.
func IsProjected(o reader.Options) bool {
	srid := projection.RulesOf(o.Dialect).Horizontal(o.SRID)
	if srid == 0 || srid == geo.WGS84 || srid == geo.WGS84Heights {
		return false
	}
	definition, _ := projection.Definition(srid)
	return !strings.HasPrefix(definition, "GEOGCS")
}

// Coordinate is the value of a cell in the column x or y.
type Coordinate struct {
	Value float64
	JSON  []byte // empty if the cell has no coordinate
	Mark  byte   // its decimal mark, or 0
	// hasLetter means that the cell names its own hemisphere, as in 48.2 N.
	hasLetter bool
}

// Read sets the coordinate. mark is the decimal mark in case of doubt, or 0 for degrees, which have no thousands.
// hemispheres are the letters for positive and for negative degrees.
func (c *Coordinate) Read(text []byte, mark byte, hemispheres string) {
	text = bytes.TrimSpace(text)
	c.hasLetter = false
	marks := [2]byte{'.', ','}
	if mark == ',' {
		marks = [2]byte{',', '.'}
	}
	for _, c.Mark = range marks {
		var form cell.Form
		c.JSON, form = cell.AppendNumber(c.JSON[:0], text, c.Mark)
		if form != 0 && (mark != 0 || form&cell.Grouped == 0) {
			c.Value, _ = strconv.ParseFloat(string(c.JSON), 64) // it is a JSON number
			if form&cell.Decimal == 0 {
				c.Mark = 0
			}
			return
		}
	}
	c.JSON = c.JSON[:0]
	c.Mark = 0
	if value, ok := angle(text, hemispheres); ok && mark == 0 {
		c.Value = value
		c.hasLetter = bytes.ContainsAny(runewidth.Fold.Bytes(text), hemispheres)
		c.JSON = cell.AppendFloat(c.JSON, value)
	}
}

var anglePattern = lazyregexp.New(`^([-NSEW]?) ?([\d.,]{1,20}) ?(?:[°º] ?(?:([\d.,]{1,20}) ?['′’] ?(?:([\d.,]{1,20}) ?(?:["″”]|''))?)?)? ?([NSEW]?)$`)

// angle reads degrees as people type them: 48.2°, 48.2 N or 48°12'30"N, also in the wide digits of East Asia.
func angle(text []byte, hemispheres string) (float64, bool) {
	parts := anglePattern().FindSubmatch(runewidth.Fold.Bytes(text))
	if parts == nil {
		return 0, false
	}
	degrees := 0.0
	for i, perDegree := range []float64{1, 60, 3600} {
		value, err := strconv.ParseFloat("0"+strings.Replace(string(parts[2+i]), ",", ".", 1), 64)
		onlyMark := string(parts[2+i]) == "." || string(parts[2+i]) == ","
		if err != nil || onlyMark || (i > 0 && value > 60) {
			return 0, false
		}
		degrees += value / perDegree
	}
	switch string(parts[1]) + string(parts[5]) {
	case "", hemispheres[:1]:
		return degrees, true
	case "-", hemispheres[1:]:
		return -degrees, true
	}
	return 0, false
}

var spacedAngle = lazyregexp.New(`^\s*([-NSEW]? ?\d{1,3})[ :](\d{1,2})[ :](\d{1,2}(?:[.,]\d+)?) ?([NSEW]?)\s*$`)

// WithSigns writes an angle like 48 12 30 N with the signs for degrees, minutes and seconds. Other texts stay as they are.
func WithSigns(text []byte) []byte {
	return spacedAngle().ReplaceAll(text, []byte(`${1}°${2}'${3}"${4}`))
}

// AppendPoint adds a point in well-known binary.
func AppendPoint(out []byte, x, y float64) []byte {
	out = append(out, 1, 1, 0, 0, 0)
	out = binary.LittleEndian.AppendUint64(out, math.Float64bits(x))
	return binary.LittleEndian.AppendUint64(out, math.Float64bits(y))
}
