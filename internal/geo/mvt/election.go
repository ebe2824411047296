package mvt

import (
	"math"
	"slices"

	"github.com/paulmach/orb"
)

// maxRepresentatives limits the winners of an election. It allows cells of eight pixels in a tile that is covered completely.
const maxRepresentatives = 5000

// election chooses one feature in each cell. A part wins with a probability in proportion to its weight, which is its area or
// length, so a map that is coloured by a column keeps its proportions (weighted sampling; Efraimidis and Spirakis, 2006).
type election struct {
	cells   grid
	seats   []uint16 // for each cell, the index of its winner plus one, or 0
	winners []winner
	bytes   int // of the winners' records
}

type winner struct {
	feature

	anchor orb.Point
	rank   float64 // the lowest wins
}

func (w *winner) losesTo(rank float64, key uint64) bool {
	return rank < w.rank || (rank == w.rank && mix(key) < mix(w.key))
}

// contest reports whether a part beats the winner of its cell. Its lot depends on its position and not on its key, which
// hidden rows would shift.
func (e *election) contest(anchor orb.Point, weight float64, key uint64) (rank float64, wins bool) {
	const minWeight = 1e-12
	weight += minWeight
	lot := float64(int64(mix(math.Float64bits(anchor[0])+mix(math.Float64bits(anchor[1])))>>11)) / (1 << 53)
	seat := e.seats[e.cells.indexOf(anchor)]
	if seat > 0 && lot > e.winners[seat-1].rank*weight { // saves the logarithm, which is at least the lot
		return 0, false
	}
	rank = -math.Log(1-lot) / weight
	return rank, seat == 0 || e.winners[seat-1].losesTo(rank, key)
}

func (e *election) elect(w winner) {
	seat := &e.seats[e.cells.indexOf(w.anchor)]
	if *seat == 0 {
		e.winners = append(e.winners, winner{})
		*seat = uint16(len(e.winners))
	}
	previous := &e.winners[*seat-1]
	e.bytes += int(w.size - previous.size)
	*previous = w
}

// regrid repeats the election among the winners, in larger cells.
func (e *election) regrid(bits int) {
	candidates := e.winners
	cells := newGrid(bits)
	*e = election{cells: cells, seats: make([]uint16, cells.len()), winners: candidates[:0]}
	for _, c := range candidates {
		if seat := e.seats[cells.indexOf(c.anchor)]; seat == 0 || e.winners[seat-1].losesTo(c.rank, c.key) {
			e.elect(c)
		}
	}
	clear(candidates[len(e.winners):])
}

// nearest returns a function that finds the representative of a position. A cell without a winner, into which parts reach
// from other cells, gets the nearest one.
func (e *election) nearest() func(orb.Point) *feature {
	seats := slices.Clone(e.seats)
	queue := make([]int, 0, 2*len(e.winners)) // of a breadth-first search, which runs only as far as necessary
	for cell, seat := range seats {
		if seat > 0 {
			queue = append(queue, cell)
		}
	}
	return func(at orb.Point) *feature {
		wanted := e.cells.indexOf(at)
		for ; seats[wanted] == 0; queue = queue[1:] {
			for cell := range e.cells.neighbours(queue[0]) {
				if seats[cell] == 0 {
					seats[cell] = seats[queue[0]]
					queue = append(queue, cell)
				}
			}
		}
		return &e.winners[seats[wanted]-1].feature
	}
}

// mix is the finalizer of SplitMix64.
func mix(n uint64) uint64 {
	n = (n ^ n>>30) * 0xbf58476d1ce4e5b9
	n = (n ^ n>>27) * 0x94d049bb133111eb
	return n ^ n>>31
}
