package rawjson

import (
	"bytes"
	"hash/maphash"
	"math"
	"strconv"
)

// MixHashes combines two hashes; their order matters.
func MixHashes(a, b uint64) uint64 {
	a = (a^a>>31)*0x9e3779b97f4a7c15 + b
	a = (a ^ a>>30) * 0xbf58476d1ce4e5b9
	a = (a ^ a>>27) * 0x94d049bb133111eb
	return a ^ a>>31
}

// maxHashDepth is the level of nesting from which on values are compared as they are written. Each level reads them again.
const maxHashDepth = 8

// Hash is the same for all spellings of a value: 1.0 and 1, with and without escapes, members in any order. The value must
// not be missing.
func Hash(seed maphash.Seed, value []byte) uint64 { return hashValue(seed, value, 0) }

func hashValue(seed maphash.Seed, value []byte, depth int) uint64 {
	first := value[0]
	switch {
	case first == '"':
		return MixHashes('"', maphash.Bytes(seed, Text(value)))
	case (first == '[' || first == '{') && depth < maxHashDepth:
		return hashNested(seed, value, depth)
	case IsNumber(value) && bytes.ContainsAny(value, ".eE"):
		number, err := strconv.ParseFloat(string(value), 64)
		if err != nil {
			break
		}
		if number != math.Trunc(number) || math.Abs(number) >= 1<<53 {
			return MixHashes('.', maphash.Comparable(seed, number))
		}
		var digits [20]byte
		return maphash.Bytes(seed, strconv.AppendInt(digits[:0], int64(number), 10))
	}
	return maphash.Bytes(seed, value)
}

func hashNested(seed maphash.Seed, value []byte, depth int) uint64 {
	sum := uint64(value[0])
	for element := range Elements(value) {
		sum = MixHashes(sum, hashValue(seed, element, depth+1))
	}
	for name, member := range Members(value) {
		sum += MixHashes(maphash.Bytes(seed, name), hashValue(seed, member, depth+1))
	}
	return sum
}
