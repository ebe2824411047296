package mvt

import (
	"math"
	"slices"

	"github.com/paulmach/orb"
)

// maxRepresentatives limits one sampler. It allows cells of eight pixels in a tile that is covered completely.
const maxRepresentatives = 5000

// sampler chooses one feature in each cell. A part is chosen with a probability in proportion to its weight, which is
// its area or length, so a map that is coloured by a column keeps its proportions (weighted sampling; Efraimidis and
// Spirakis, 2006).
type sampler struct {
	grid            grid
	cells           []uint16 // for each cell, the index of its representative plus one, or 0
	representatives []representative
	bytes           int            // of the representatives' records
	shares          map[uint32]int // for each large record, the number of cells that its feature represents
}

type representative struct {
	feature

	anchor orb.Point
	rank   float64 // the lowest in a cell is chosen
}

func (r *representative) yieldsTo(rank float64, key uint64) bool {
	return rank < r.rank || (rank == r.rank && mix(key) < mix(r.key))
}

// sample ranks a part, and reports whether it should represent its cell. Its random number depends on its position and
// not on its key, which hidden rows would shift.
func (s *sampler) sample(anchor orb.Point, weight float64, key uint64) (rank float64, chosen bool) {
	const minWeight = 1e-12
	weight += minWeight
	random := float64(int64(mix(math.Float64bits(anchor[0])+mix(math.Float64bits(anchor[1])))>>11)) / (1 << 53)
	cell := s.cells[s.grid.indexOf(anchor)]
	if cell > 0 && random > s.representatives[cell-1].rank*weight { // saves the logarithm, which is at least random
		return 0, false
	}
	rank = -math.Log(1-random) / weight
	return rank, cell == 0 || s.representatives[cell-1].yieldsTo(rank, key)
}

// put sets or replaces the representative of a cell.
func (s *sampler) put(r representative) {
	cell := &s.cells[s.grid.indexOf(r.anchor)]
	if *cell == 0 {
		s.representatives = append(s.representatives, representative{})
		*cell = uint16(len(s.representatives))
	}
	previous := &s.representatives[*cell-1]
	s.count(&previous.feature, -1)
	s.count(&r.feature, 1)
	*previous = r
}

// count adds or subtracts the memory of a record. A dissolved feature can represent thousands of cells, so a large record
// counts only once.
func (s *sampler) count(f *feature, sign int) {
	const large = 1024
	if f.size >= large {
		others := s.shares[f.serial] + min(sign, 0)
		s.shares[f.serial] += sign
		if s.shares[f.serial] == 0 {
			delete(s.shares, f.serial)
		}
		if others > 0 {
			return
		}
	}
	s.bytes += sign * int(f.size)
}

// regrid samples the representatives again, in larger cells.
func (s *sampler) regrid(bits int) {
	previous := s.representatives
	larger := newGrid(bits)
	*s = sampler{grid: larger, cells: make([]uint16, larger.len()), representatives: previous[:0], shares: map[uint32]int{}}
	for _, r := range previous {
		cell := s.cells[larger.indexOf(r.anchor)]
		if cell == 0 || s.representatives[cell-1].yieldsTo(r.rank, r.key) {
			s.put(r)
		}
	}
	clear(previous[len(s.representatives):])
}

// nearest returns a function that finds the representative of a position. An empty cell, into which parts reach from
// other cells, gets the nearest one.
func (s *sampler) nearest() func(orb.Point) *feature {
	cells := slices.Clone(s.cells)
	queue := make([]int, 0, 2*len(s.representatives)) // of a breadth-first search, which runs only as far as necessary
	for i, cell := range cells {
		if cell > 0 {
			queue = append(queue, i)
		}
	}
	return func(at orb.Point) *feature {
		wanted := s.grid.indexOf(at)
		for ; cells[wanted] == 0; queue = queue[1:] {
			for neighbour := range s.grid.neighbours(queue[0]) {
				if cells[neighbour] == 0 {
					cells[neighbour] = cells[queue[0]]
					queue = append(queue, neighbour)
				}
			}
		}
		return &s.representatives[cells[wanted]-1].feature
	}
}

// mix is the finalizer of SplitMix64.
func mix(n uint64) uint64 {
	n = (n ^ n>>30) * 0xbf58476d1ce4e5b9
	n = (n ^ n>>27) * 0x94d049bb133111eb
	return n ^ n>>31
}
