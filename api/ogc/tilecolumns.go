package ogc

import "google.golang.org/protobuf/encoding/protowire"

// Numbers of fields in vector tiles, https://github.com/mapbox/vector-tile-spec/blob/master/2.1/vector_tile.proto.
const (
	tileLayer       = 3
	layerFeature    = 2
	layerKey        = 3
	layerValue      = 4
	featureTagsPart = 2
)

// withColumns returns a tile whose features have only the given properties, or all if columns is nil. The tile itself stays as it
// is, because it may be kept for others.
func withColumns(tile []byte, columns map[string]bool) []byte {
	if columns == nil {
		return tile
	}
	return rewrite(tile, func(out []byte, number protowire.Number, layer []byte) []byte {
		if number != tileLayer {
			return out
		}
		return protowire.AppendBytes(protowire.AppendTag(out, number, protowire.BytesType), ofColumns(layer, columns))
	})
}

// ofColumns does the same with a layer of a tile.
func ofColumns(layer []byte, columns map[string]bool) []byte {
	var values [][]byte
	keys, kept := []uint64{}, uint64(0) // keys has the new position of each name, and one more than are kept if it is left out
	const gone = ^uint64(0)
	rewrite(layer, func(out []byte, number protowire.Number, part []byte) []byte {
		switch {
		case number == layerValue:
			values = append(values, part)
		case number == layerKey && columns[string(part)]:
			keys = append(keys, kept)
			kept++
		case number == layerKey:
			keys = append(keys, gone)
		}
		return out
	})
	places := map[uint64]uint64{} // the new position of each value
	var used []byte
	tags := func(out []byte, number protowire.Number, part []byte) []byte {
		if number == featureTagsPart {
			var left []byte
			for len(part) > 0 {
				key, n := protowire.ConsumeVarint(part)
				value, m := protowire.ConsumeVarint(part[max(n, 0):])
				if n < 0 || m < 0 || key >= uint64(len(keys)) || value >= uint64(len(values)) {
					break // not reached: the node has made the tile
				}
				part = part[n+m:]
				if keys[key] == gone {
					continue
				}
				place, known := places[value]
				if !known {
					place = uint64(len(places))
					places[value] = place
					used = protowire.AppendBytes(protowire.AppendTag(used, layerValue, protowire.BytesType), values[value])
				}
				left = protowire.AppendVarint(protowire.AppendVarint(left, keys[key]), place)
			}
			part = left
			if len(part) == 0 {
				return out
			}
		}
		return protowire.AppendBytes(protowire.AppendTag(out, number, protowire.BytesType), part)
	}
	return append(rewrite(layer, func(out []byte, number protowire.Number, part []byte) []byte {
		switch {
		case number == layerValue, number == layerKey && !columns[string(part)]:
			return out
		case number == layerFeature:
			part = rewrite(part, tags)
		}
		return protowire.AppendBytes(protowire.AppendTag(out, number, protowire.BytesType), part)
	}), used...)
}

// rewrite returns a message in which change has replaced each field of bytes by what it appends. Other fields stay.
func rewrite(message []byte, change func(out []byte, number protowire.Number, part []byte) []byte) []byte {
	var out []byte
	for len(message) > 0 {
		number, kind, n := protowire.ConsumeTag(message)
		if n < 0 {
			return out
		}
		length := protowire.ConsumeFieldValue(number, kind, message[n:])
		if length < 0 {
			return out
		}
		if kind == protowire.BytesType {
			part, _ := protowire.ConsumeBytes(message[n:])
			out = change(out, number, part)
		} else {
			out = append(out, message[:n+length]...)
		}
		message = message[n+length:]
	}
	return out
}
