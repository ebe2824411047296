package locate

import (
	"fmt"
	"math"
	"path"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// StatedPair reports whether the options x and y name the two coordinates in one column, as geo.0 and geo.1 do.
func StatedPair(x, y string) (column string, eastFirst, ok bool) {
	xPart := path.Ext(x)
	yPart := path.Ext(y)
	column = strings.TrimSuffix(x, xPart)
	ok = (xPart+yPart == ".0.1" || xPart+yPart == ".1.0") && strings.EqualFold(column+yPart, y)
	return column, xPart == ".0", ok
}

// PairOptions returns the options x and y that state the order of a column of pairs.
func PairOptions(column string, eastFirst bool) (x, y string) {
	if eastFirst {
		return column + ".0", column + ".1"
	}
	return column + ".1", column + ".0"
}

func pairFlags(column string, eastFirst bool) string {
	x, y := PairOptions(column, eastFirst)
	return fmt.Sprintf("--x %s --y %s", shell.QuoteIfNeeded(x), shell.QuoteIfNeeded(y))
}

// SwapAdvice says how to read a column of pairs in the other order than eastFirst.
func SwapAdvice(column string, eastFirst bool) string {
	return "set x and y (" + pairFlags(column, !eastFirst) + ")"
}

// PairSample counts the pairs of a column, and those whose first and whose second number can be no latitude.
type PairSample struct {
	Pairs      int
	BeyondPole [2]int
}

// Add counts a pair.
func (s *PairSample) Add(first, second float64) {
	s.Pairs++
	for i, number := range [2]float64{first, second} {
		if math.Abs(number) > 90 {
			s.BeyondPole[i]++
		}
	}
}

// Order says which coordinate comes first in a column whose name does not. The values settle that only if most of them rule
// out one order, because a few may be mistyped. The error names both orders.
func (s PairSample) Order(column string, projected bool) (eastFirst bool, err error) {
	firstIsEast := 2*s.BeyondPole[0] > s.Pairs
	secondIsEast := 2*s.BeyondPole[1] > s.Pairs
	xAxis := "longitude"
	yAxis := "latitude"
	switch {
	case projected:
		xAxis = "easting"
		yAxis = "northing"
	case firstIsEast && secondIsEast:
		return false, AskForSRID(fmt.Sprintf("the numbers in %.100q are not degrees", column))
	case firstIsEast || secondIsEast:
		return firstIsEast, nil
	}
	err = fmt.Errorf("neither the name nor the values of %.100q say which coordinate comes first; set x and y: %s reads the %s first, and %s the %s",
		column, pairFlags(column, true), xAxis, pairFlags(column, false), yAxis)
	x, y := PairOptions(column, true)
	return false, reader.Ask(err, reader.Trial{"x": x, "y": y})
}
