package pairing

import (
	"context"
	"math/bits"
	"slices"
)

const (
	// probes is the number of features for which all others are searched: one for each bit of a word.
	probes = 64
	// maxProbings and probeBudget limit how often, and for how many features in all, that is done for one rule.
	maxProbings = 16
	probeBudget = 2_000_000
)

// pairByLocation applies a rule about locations. Where very many features share a location, as they do if they were geocoded to the
// middle of their town, they cannot all be tried against each other. A few of them then show which columns change, and the
// other columns tell the features apart.
func (m *matcher) pairByLocation(ctx context.Context, r rule) {
	r.skipCrowds = true
	work := 0
	for probing := 0; m.pairBy(ctx, r); probing++ {
		left := len(m.old.unpaired)
		if !m.done() && probing < maxProbings && work < probeBudget {
			narrow := r
			narrow.key = m.valuesKey(m.changingColumns())
			narrow.skipCrowds = false
			m.pairBy(ctx, narrow)
		}
		work += left
		if len(m.old.unpaired) == left {
			r.skipCrowds = false
			m.pairBy(ctx, r)
			return
		}
	}
}

// changingColumns returns a set of columns, sorted, in which unpaired features differ from those that are most like them. It
// prefers sets that are frequent and, even more, those that are small: a large one would also pair features that fit others
// better.
func (m *matcher) changingColumns() (best []int) {
	var sample []int32
	for at := 0; at < len(m.next.unpaired); at += 1 + len(m.next.unpaired)/probes {
		sample = append(sample, m.next.unpaired[at])
	}
	var sets [][]int
	for probe, i := range m.mostSimilar(sample) {
		sets = append(sets, slices.Sorted(slices.Values(m.diffValues(i, sample[probe]))))
	}
	bestCount := 0
	for _, set := range sets {
		count := 0
		for _, other := range sets {
			if slices.Equal(set, other) {
				count++
			}
		}
		winsTie := len(set) == len(best) && count > bestCount
		if len(set) > 0 && (best == nil || len(set) < len(best) || winsTie) {
			best = set
			bestCount = count
		}
	}
	return best
}

// mostSimilar returns for each of some new features the unpaired old one with the most equal values.
func (m *matcher) mostSimilar(sample []int32) []int32 {
	holders := map[uint64]uint64{} // of each value, as bits
	for probe, j := range sample {
		r := m.next.values(j)
		for _, column := range r.filled {
			holders[m.hashCell(column, r.values[column])] |= 1 << probe
		}
	}
	similar := slices.Repeat(m.old.unpaired[:1], len(sample))
	var maxEqual [probes]int32
	for _, i := range m.old.unpaired {
		var equal [probes]int32
		r := m.old.values(i)
		for _, column := range r.filled {
			for rest := holders[m.hashCell(column, r.values[column])]; rest != 0; rest &= rest - 1 {
				probe := bits.TrailingZeros64(rest)
				equal[probe]++
				if equal[probe] > maxEqual[probe] {
					maxEqual[probe] = equal[probe]
					similar[probe] = i
				}
			}
		}
	}
	return similar
}
