package csvfile

import (
	"bytes"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// isPair reports whether the geometry column of a row has two coordinates.
func (t *table) isPair(cells [][]byte) bool {
	if !t.in.StrictImport() || t.at.wkt < 0 || t.lacksOrder {
		return false
	}
	_, _, ok := locate.SplitPair(cells[t.at.wkt])
	return ok
}

// pairColumns returns the columns in which most of the first values are two numbers with decimals, or two angles.
func (t *table) pairColumns() (found []location) {
	votes := make([]int, len(t.names))
	var x, y locate.Coordinate
	s := t.rows(t.delimiter)
	for n := 0; n <= t.above+sampleRows && s.Scan(); n++ { // the survey reports errors
		r := s.Row()
		for i, text := range r.Cells[:min(len(r.Cells), len(t.names))] {
			if r.Line <= t.line || cell.IsMissing(bytes.TrimSpace(text)) {
				continue
			}
			first, second, _ := locate.SplitPair(text)
			eastFirst, _ := locate.PairOrder(t.names[i], t.projected, t.in.Dialect)
			precise := bytes.ContainsAny(first, ".,°") && bytes.ContainsAny(second, ".,°")
			readable := t.readPair(&x, &y, first, second, eastFirst) || (t.in.StatedAxes() && t.readPair(&x, &y, first, second, !eastFirst))
			if precise && readable {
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

func (t *table) readPair(x, y *locate.Coordinate, first, second []byte, eastFirst bool) bool {
	if eastFirst {
		return t.readCoordinates(x, y, first, second)
	}
	return t.readCoordinates(x, y, second, first)
}

// settlePairOrder lets the values decide the order of the pairs in the geometry column. It reads all rows, so that their
// order does not matter, unless the column begins with a geometry.
func (t *table) settlePairOrder(name string) (err error) {
	var sample locate.PairSample
	var x, y locate.Coordinate
	var lettered [2]int // pairs whose hemispheres fit only with the easting first, and only with the northing first
	hasPairs := false
	for s := t.rows(t.delimiter); s.Scan(); { // the survey reports errors
		r := s.Row()
		if r.Line <= t.line || t.at.wkt >= len(r.Cells) {
			continue
		}
		text := r.Cells[t.at.wkt]
		if !hasPairs && locate.IsGeometry(text) {
			break
		}
		first, second, isPair := locate.SplitPair(text)
		hasPairs = hasPairs || isPair
		northFirst := t.readCoordinates(&x, &y, second, first)
		eastFirst := t.readCoordinates(&x, &y, first, second)
		switch {
		case eastFirst && northFirst:
			sample.Add(x.Value, y.Value)
		case eastFirst:
			lettered[0]++
		case northFirst:
			lettered[1]++
		}
	}
	switch {
	case sample.Pairs+lettered[0]+lettered[1] == 0:
		t.lacksOrder = true
		return nil
	case lettered[0]+lettered[1] > sample.Pairs:
		t.eastFirst = lettered[0] > lettered[1]
	default:
		t.eastFirst, err = sample.Order(name, t.projected)
	}
	if t.detected["wkt"] != "" {
		delete(t.detected, "wkt")
		t.detected["x"], t.detected["y"] = locate.PairOptions(name, t.eastFirst)
	}
	return err
}

// explainPair says in which order a column with both coordinates is assumed to be, unless its name does.
func (t *table) explainPair(name string) {
	eastFirst, named := locate.PairOrder(name, t.projected, t.in.Dialect)
	switch {
	case named:
	case eastFirst:
		t.out.Warn(reader.Warning{
			Code: "easting_first", Column: name,
			Message: "column " + cell.List([]string{name}) +
				" is read as easting and northing; if the northing comes first, " + t.swapAdvice(name, "rename it to northing_easting"),
		})
	default:
		t.out.Warn(reader.Warning{
			Code: "latitude_first", Column: name,
			Message: "column " + cell.List([]string{name}) +
				" is read as latitude and longitude; if the longitude comes first, " + t.swapAdvice(name, "rename it to lon_lat"),
		})
	}
}

// statedPair returns the column whose two coordinates the options x and y name, as geo.0 and geo.1 do, or -1.
func (t *table) statedPair(names []string) (column int, eastFirst bool) {
	name, eastFirst, namesBoth := locate.StatedPair(t.in.X, t.in.Y)
	isColumn := t.find(names, t.in.X) >= 0 // as in flattened JSON
	if !namesBoth || isColumn || t.in.Dialect < dialects.PairOrder {
		return -1, false
	}
	return t.find(names, name), eastFirst
}

// swapAdvice says how to read a column of pairs in the other order. Earlier dialects can only rename the column.
func (t *table) swapAdvice(name, rename string) string {
	if t.in.Dialect < dialects.PairOrder {
		return rename
	}
	return locate.SwapAdvice(name, t.eastFirst)
}
