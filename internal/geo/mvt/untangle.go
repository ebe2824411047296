package mvt

import "math"

// longestTangle is the number of corners up to which a ring is searched for sides that cross.
const longestTangle = 500

// untangled cuts a ring whose sides cross into rings whose sides do not. People type the corners of a box crosswise; its two
// halves then have opposite directions, and the area of the whole is 0, so that maps would not draw it.
func untangled(path [][2]int64) [][][2]int64 {
	if len(path) < 3 || len(path) > longestTangle {
		return nil
	}
	for i := range path {
		for j := i + 2; j < len(path); j++ {
			if i == 0 && j == len(path)-1 {
				continue // neighbours
			}
			at, crosses := crossing(path[i], path[i+1], path[j], path[(j+1)%len(path)])
			if !crosses {
				continue
			}
			inner := append([][2]int64{at}, path[i+1:j+1]...)
			outer := append(append([][2]int64{at}, path[j+1:]...), path[:i+1]...)
			return append(untangled(inner), untangled(outer)...)
		}
	}
	if areaOf(path) == 0 {
		return nil
	}
	return [][][2]int64{path}
}

// crossing returns the point that two sides have in common, unless they are parallel.
func crossing(a, b, c, d [2]int64) (at [2]int64, crosses bool) {
	cross := func(a, b, c [2]int64) int64 { return (b[0]-a[0])*(c[1]-a[1]) - (b[1]-a[1])*(c[0]-a[0]) }
	fromC, fromD := cross(a, b, c), cross(a, b, d)
	if fromC == fromD || areBeside(fromC, fromD) || areBeside(cross(c, d, a), cross(c, d, b)) {
		return at, false
	}
	share := float64(fromC) / float64(fromC-fromD)
	for axis := range at {
		at[axis] = int64(math.Round(float64(c[axis]) + share*float64(d[axis]-c[axis])))
	}
	return at, true
}

// areBeside reports whether two points are on the same side of a line, and none of them on the line itself.
func areBeside(one, other int64) bool { return min(one, other) > 0 || max(one, other) < 0 }
