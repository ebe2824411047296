package index

import (
	"iter"
	"math/bits"
	"math/rand/v2"
	"slices"
)

// featureSet is a bitmap of features. A second level marks the words that are in use, so the time to read or clear a
// small set hardly depends on the size of the file.
type featureSet struct {
	size  int // the number of features in the file
	words []uint64
	used  []uint64 // one bit for each word; it is set if the word is not 0
}

// newSet returns an empty set, which the caller passes to freeSet.
func (x *Index) newSet() *featureSet {
	if s, ok := x.sets.Get().(*featureSet); ok {
		return s
	}
	words := (x.Len() + 63) / 64
	return &featureSet{size: x.Len(), words: make([]uint64, words), used: make([]uint64, (words+63)/64)}
}

func (x *Index) freeSet(s *featureSet) {
	for at := range numbersOf(s.used) {
		s.words[at] = 0
	}
	clear(s.used)
	x.sets.Put(s)
}

func (s *featureSet) add(feature uint32) {
	s.words[feature/64] |= 1 << (feature % 64)
	s.used[feature/(64*64)] |= 1 << (feature / 64 % 64)
}

// fill adds all features of the file.
func (s *featureSet) fill() {
	for at := range s.size / 64 {
		s.words[at] = ^uint64(0)
		s.used[at/64] |= 1 << (at % 64)
	}
	for feature := s.size &^ 63; feature < s.size; feature++ {
		s.add(uint32(feature))
	}
}

func (s *featureSet) has(feature int) bool {
	return s.words[uint(feature)/64]&(1<<(uint(feature)%64)) != 0
}

func (s *featureSet) len() (count int) {
	for at := range numbersOf(s.used) {
		count += bits.OnesCount64(s.words[at])
	}
	return count
}

func (s *featureSet) remove(feature int) {
	at := uint(feature) / 64
	s.words[at] &^= 1 << (uint(feature) % 64)
	if s.words[at] == 0 {
		s.used[at/64] &^= 1 << (at % 64)
	}
}

// from yields the features from this one on, in ascending order. Those that it has yielded may be removed meanwhile.
func (s *featureSet) from(first int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for block := first / (64 * 64); block < len(s.used); block++ {
			for feature := range s.block(block) {
				if feature >= first && !yield(feature) {
					return
				}
			}
		}
	}
}

// before yields the features before this one, in descending order.
func (s *featureSet) before(end int) iter.Seq[int] {
	return func(yield func(int) bool) {
		var features []int
		for block := min(end/(64*64), len(s.used)-1); block >= 0; block-- {
			features = slices.AppendSeq(features[:0], s.block(block))
			for _, feature := range slices.Backward(features) {
				if feature < end && !yield(feature) {
					return
				}
			}
		}
	}
}

// shuffled yields the features block by block, with the blocks in random order.
func (s *featureSet) shuffled() iter.Seq[int] {
	return func(yield func(int) bool) {
		var blocks []int
		for block, used := range s.used {
			if used != 0 {
				blocks = append(blocks, block)
			}
		}
		rand.Shuffle(len(blocks), func(i, j int) { blocks[i], blocks[j] = blocks[j], blocks[i] }) // it only balances work
		for _, block := range blocks {
			for feature := range s.block(block) {
				if !yield(feature) {
					return
				}
			}
		}
	}
}

// block yields those of 4,096 consecutive features that are in the set.
func (s *featureSet) block(block int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for used := s.used[block]; used != 0; used &= used - 1 {
			at := block*64 + bits.TrailingZeros64(used)
			for word := s.words[at]; word != 0; word &= word - 1 {
				if !yield(at*64 + bits.TrailingZeros64(word)) {
					return
				}
			}
		}
	}
}

// numbersOf yields the positions of the bits that are set.
func numbersOf(words []uint64) iter.Seq[int] {
	return func(yield func(int) bool) {
		for at, word := range words {
			for ; word != 0; word &= word - 1 {
				if !yield(at*64 + bits.TrailingZeros64(word)) {
					return
				}
			}
		}
	}
}
