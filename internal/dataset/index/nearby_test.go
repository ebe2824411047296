package index

import "testing"

// A Hilbert curve fills each aligned square before it leaves it, and always moves to a neighbouring cell.
func TestHilbertCurveMovesToNeighbours(t *testing.T) {
	const side = 32
	cells := map[uint32][2]int{}
	for column := range side {
		for row := range side {
			cells[hilbert(uint32(column), uint32(row))] = [2]int{column, row}
		}
	}
	for distance := uint32(1); distance < side*side; distance++ {
		from := cells[distance-1]
		to := cells[distance]
		east := to[0] - from[0]
		north := to[1] - from[1]
		if east*east+north*north != 1 {
			t.Fatalf("step %d leads from %v to %v", distance, from, to)
		}
	}
}
