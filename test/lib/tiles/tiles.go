// Package tiles decodes and renders vector tiles, for the tests of code that creates them.
package tiles

import (
	"math"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
)

// Layer is the only layer of a tile.
type Layer struct {
	Name     string
	Extent   uint64
	Version  uint64
	Features []Feature
}

// Feature is one feature of a tile. The coordinates of its points, lines or rings are in units of the tile, from the
// upper left corner.
type Feature struct {
	ID    uint64
	Type  uint64 // 1: points, 2: lines, 3: areas
	Tags  map[string]any
	Paths [][][2]int64
}

// field is one field of a protobuf message, with a number or bytes as its value.
type field struct {
	number protowire.Number
	value  uint64
	bytes  []byte
}

func fields(t testing.TB, message []byte) []field {
	t.Helper()
	var all []field
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			t.Fatalf("no vector tile: %v", protowire.ParseError(n))
		}
		message = message[n:]
		f := field{number: number}
		switch kind {
		case protowire.VarintType:
			f.value, n = protowire.ConsumeVarint(message)
		case protowire.Fixed64Type:
			f.value, n = protowire.ConsumeFixed64(message)
		case protowire.Fixed32Type:
			var value uint32
			value, n = protowire.ConsumeFixed32(message)
			f.value = math.Float64bits(float64(math.Float32frombits(value)))
		default:
			f.bytes, n = protowire.ConsumeBytes(message)
		}
		if n < 0 {
			t.Fatalf("no vector tile: %v", protowire.ParseError(n))
		}
		message = message[n:]
		all = append(all, f)
	}
	return all
}

// Decode reads a tile with one layer, or an empty one.
func Decode(t testing.TB, tile []byte) Layer {
	t.Helper()
	var layer Layer
	var keys []string
	var values []any
	var features [][]byte
	for _, l := range fields(t, tile) {
		if l.number != 3 || layer.Name != "" {
			t.Fatalf("a tile with the field %d, or a second layer", l.number)
		}
		for _, f := range fields(t, l.bytes) {
			switch f.number {
			case 1:
				layer.Name = string(f.bytes)
			case 2:
				features = append(features, f.bytes)
			case 3:
				keys = append(keys, string(f.bytes))
			case 4:
				values = append(values, valueOf(t, f.bytes))
			case 5:
				layer.Extent = f.value
			case 15:
				layer.Version = f.value
			}
		}
	}
	for _, message := range features {
		f := Feature{Tags: map[string]any{}}
		for _, part := range fields(t, message) {
			switch part.number {
			case 1:
				f.ID = part.value
			case 2:
				tags := numbers(t, part.bytes)
				for i := 0; i+1 < len(tags); i += 2 {
					f.Tags[keys[tags[i]]] = values[tags[i+1]]
				}
			case 3:
				f.Type = part.value
			case 4:
				f.Paths = paths(t, numbers(t, part.bytes))
			}
		}
		layer.Features = append(layer.Features, f)
	}
	return layer
}

func valueOf(t testing.TB, message []byte) any {
	t.Helper()
	f := fields(t, message)[0]
	switch f.number {
	case 1:
		return string(f.bytes)
	case 2, 3:
		return math.Float64frombits(f.value)
	case 4, 5:
		return float64(f.value)
	case 6:
		return float64(protowire.DecodeZigZag(f.value))
	}
	return f.value == 1
}

func numbers(t testing.TB, packed []byte) []uint64 {
	t.Helper()
	var all []uint64
	for len(packed) > 0 {
		v, n := protowire.ConsumeVarint(packed)
		if n < 0 {
			t.Fatalf("no vector tile: %v", protowire.ParseError(n))
		}
		all = append(all, v)
		packed = packed[n:]
	}
	return all
}

func paths(t testing.TB, commands []uint64) [][][2]int64 {
	t.Helper()
	var all [][][2]int64
	var x, y int64
	for i := 0; i < len(commands); {
		command := commands[i] & 7
		count := int(commands[i] >> 3)
		i++
		if command == 7 {
			last := &all[len(all)-1]
			*last = append(*last, (*last)[0])
			continue
		}
		for range count {
			if i+1 >= len(commands) {
				t.Fatal("a geometry that is cut off")
			}
			x += protowire.DecodeZigZag(commands[i])
			y += protowire.DecodeZigZag(commands[i+1])
			i += 2
			if command == 1 {
				all = append(all, nil)
			}
			all[len(all)-1] = append(all[len(all)-1], [2]int64{x, y})
		}
	}
	return all
}
