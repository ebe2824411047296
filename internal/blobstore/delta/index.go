package delta

import (
	"cmp"
	"io"
	"math/rand/v2"
	"slices"
)

const (
	// anchorBits selects one position in 1,024 as an anchor.
	anchorBits = 10
	// sampleBytes is how much of each blockBytes of the base is indexed. Any block then overlaps with about 16 known anchors,
	// and the index needs 2 MiB for a base of 512 MiB.
	sampleBytes = 16 << 10
	// gearShift makes the rolling hash cover 64/4 = 16 bytes, which fit between the record numbers of a Shapefile of points.
	gearShift = 4
	// indexStepBytes is how much of the base is indexed for one block. Segments thus keep flowing while a large base is read.
	indexStepBytes = 32 << 20
	// marginBytes is how far the parts of one block may have moved against each other, and still be found in its dictionary.
	marginBytes = 16 << 10
	// minVotes is the number of anchors that must agree on where a block is. A single one may be a coincidence.
	minVotes = 2
	// ambiguous is the offset of an anchor that the base has more than once, such as a key that every row repeats.
	ambiguous = -1
)

// anchor is a position that only the 16 bytes before it select, as in content-defined chunking. Both files therefore have
// the same anchors wherever they have the same content, however far that has moved.
type anchor struct {
	hash   uint64
	offset int64
}

// index finds the place in the base that resembles a block.
type index struct {
	base *io.SectionReader
	gear [256]uint64
	// slots is a hash table in which a new anchor replaces an old one. A block has enough anchors to lose some.
	slots []anchor
	// indexed is the offset of the next sample.
	indexed int64
	buffer  []byte
}

func newIndex(base *io.SectionReader) *index {
	const minSlots = 64
	anchors := (base.Size() / blockBytes * sampleBytes) >> anchorBits
	x := &index{base: base, slots: make([]anchor, max(anchors, minSlots)), buffer: make([]byte, sampleBytes)}
	random := rand.NewPCG(1, 2) // the receiver does not depend on these values
	for i := range x.gear {
		x.gear[i] = random.Uint64()
	}
	return x
}

// anchors calls found for each anchor of some content that begins at an offset.
func (x *index) anchors(content []byte, offset int64, found func(anchor)) {
	var hash uint64
	for i, b := range content {
		hash = hash<<gearShift + x.gear[b]
		if hash>>(64-anchorBits) == 0 {
			found(anchor{hash: hash, offset: offset + int64(i)})
		}
	}
}

func (x *index) slot(hash uint64) *anchor { return &x.slots[hash%uint64(len(x.slots))] }

// extend indexes the next part of the base.
func (x *index) extend() error {
	end := min(x.indexed+indexStepBytes, x.base.Size())
	for ; x.indexed < end; x.indexed += blockBytes {
		content := x.buffer[:min(sampleBytes, end-x.indexed)]
		if n, err := x.base.ReadAt(content, x.indexed); n < len(content) {
			return err
		}
		x.anchors(content, x.indexed, x.add)
	}
	return nil
}

func (x *index) add(a anchor) {
	slot := x.slot(a.hash)
	if slot.hash == a.hash {
		a.offset = ambiguous
	}
	*slot = a
}

// vote says that the content at an offset of the new file is in the base, shift bytes later.
type vote struct{ offset, shift int64 }

// locate returns the distance from a block of the new file, which begins at an offset, to its place in the base.
func (x *index) locate(block []byte, offset int64) (shift int64, found bool) {
	var votes []vote
	x.anchors(block, offset, func(a anchor) {
		if known := x.slot(a.hash); known.hash == a.hash && known.offset != ambiguous {
			votes = append(votes, vote{offset: a.offset, shift: known.offset - a.offset})
		}
	})
	agreeing := largestCluster(votes)
	if len(agreeing) < minVotes {
		return 0, false
	}
	// The last anchor is the most likely to be behind the change, so that its shift also holds for the next block.
	return slices.MaxFunc(agreeing, func(a, b vote) int { return cmp.Compare(a.offset, b.offset) }).shift, true
}

// largestCluster returns the most votes whose shifts are within marginBytes of each other. It reorders the votes.
func largestCluster(votes []vote) (largest []vote) {
	slices.SortFunc(votes, func(a, b vote) int { return cmp.Compare(a.shift, b.shift) })
	first := 0
	for last := range votes {
		for votes[last].shift-votes[first].shift > marginBytes {
			first++
		}
		if cluster := votes[first : last+1]; len(cluster) > len(largest) {
			largest = cluster
		}
	}
	return largest
}
