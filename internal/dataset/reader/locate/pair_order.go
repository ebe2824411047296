package locate

import (
	"fmt"
	"path"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// StatedPair reports whether the options x and y name the two coordinates in one column, as geo.0 and geo.1 do.
func StatedPair(x, y string) (column string, eastFirst, ok bool) {
	xPart, yPart := path.Ext(x), path.Ext(y)
	column = strings.TrimSuffix(x, xPart)
	ok = (xPart+yPart == ".0.1" || xPart+yPart == ".1.0") && strings.EqualFold(column+yPart, y)
	return column, xPart == ".0", ok
}

// SwapAdvice says how to read a column of pairs in the other order than eastFirst.
func SwapAdvice(column string, eastFirst bool) string {
	x, y := column+".0", column+".1"
	if eastFirst {
		x, y = y, x
	}
	return fmt.Sprintf("set x and y (--x %s --y %s)", shell.QuoteIfNeeded(x), shell.QuoteIfNeeded(y))
}
