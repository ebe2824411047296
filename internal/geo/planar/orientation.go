package planar

import (
	"cmp"
	"math"
	"math/big"

	"github.com/paulmach/orb"
)

// orientation returns 1 if c is to the left of the line from a to b, -1 if it is to the right, and 0 if it is on the line. If
// rounding could change the sign, it computes exactly (the bound is from Shewchuk, 1997).
func orientation(a, b, c orb.Point) int {
	const bound = 3.3306690738754716e-16
	left := (a[0] - c[0]) * (b[1] - c[1])
	right := (a[1] - c[1]) * (b[0] - c[0])
	if difference := left - right; math.Abs(difference) > bound*(math.Abs(left)+math.Abs(right)) {
		if difference > 0 {
			return 1
		}
		return -1
	}
	if left == 0 && right == 0 && (a == c || b == c || a == b) {
		return 0
	}
	if sign, exact := nearbyOrientation(a, b, c); exact {
		return sign
	}
	return preciseOrientation(a, b, c)
}

// nearbyOrientation is exact if the differences of the coordinates are, as they are for points that are close to each other.
// A district's boundary runs along the sides of its parcels, so such points are frequent.
func nearbyOrientation(a, b, c orb.Point) (sign int, exact bool) {
	var differences [4]float64
	for i, pair := range [4][2]float64{{a[0], c[0]}, {b[1], c[1]}, {a[1], c[1]}, {b[0], c[0]}} {
		differences[i], exact = exactDifference(pair[0], pair[1])
		if !exact {
			return 0, false
		}
	}
	// The conversions keep the compiler from fusing a product with the operation after it.
	left := float64(differences[0] * differences[1])
	right := float64(differences[2] * differences[3])
	leftError := math.FMA(differences[0], differences[1], -left)
	rightError := math.FMA(differences[2], differences[3], -right)
	return cmp.Or(cmp.Compare(left, right), cmp.Compare(leftError, rightError)), true
}

// exactDifference reports whether x-y has no rounding error (Knuth's TwoSum), and a size at which the error of a product
// is exact too.
func exactDifference(x, y float64) (difference float64, exact bool) {
	const (
		smallest = 1e-100
		largest  = 1e100
	)
	difference = x - y
	subtracted := x - difference
	roundingError := (x - (difference + subtracted)) + (subtracted - y)
	size := math.Abs(difference)
	inRange := size == 0 || (size > smallest && size < largest)
	return difference, roundingError == 0 && inRange
}

func preciseOrientation(a, b, c orb.Point) int {
	const precision = 1024 // bits, enough for all realistic coordinates
	minus := func(x, y float64) *big.Float {
		return new(big.Float).SetPrec(precision).Sub(big.NewFloat(x), big.NewFloat(y))
	}
	times := func(x, y *big.Float) *big.Float { return new(big.Float).SetPrec(precision).Mul(x, y) }
	return times(minus(a[0], c[0]), minus(b[1], c[1])).Cmp(times(minus(a[1], c[1]), minus(b[0], c[0])))
}
