package mvt

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"hash/maphash"
	"math"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
)

const (
	// Extent is the width and height of a tile in units.
	Extent = 4096
	// buffer is how many units beyond its sides a tile contains, so that lines and symbols do not end at the sides.
	buffer = 64
	// Margin is Buffer as a share of the tile.
	Margin = float64(buffer) / Extent
)

// Hash spreads the numbers of features evenly, because features with similar numbers may be close together.
func Hash(number uint64) uint32 { return uint32((number + 1) * 0x9e3779b97f4a7c15 >> 32) }

// The numbers of the fields in the format's messages.
const (
	tileLayers = 3

	layerName     = 1
	layerFeatures = 2
	layerKeys     = 3
	layerValues   = 4
	layerExtent   = 5
	layerVersion  = 15

	featureID       = 1
	featureTags     = 2
	featureType     = 3
	featureGeometry = 4

	valueString = 1
	valueDouble = 3
	valueUint   = 5
	valueSint   = 6
	valueBool   = 7
)

// Tile is a vector tile that is being written. It has one layer.
type Tile struct {
	area     geo.Tile
	keys     map[string]uint64
	values   map[uint32]uint32 // the number of each value, by a hash of its encoding, or by the next free key after that
	offsets  []int             // where in heads each value is
	seed     maphash.Seed
	features []byte
	heads    []byte // keys and values as fields of the layer
	tags     []byte
	one      []byte
	count    int

	columns []column // by their numbers in keys
	omitted map[string]bool
	// inline puts values into tags, in place of their numbers. Such a tile only records values; see compactRecord.
	inline bool
}

// column counts the bytes that a property takes.
type column struct {
	name  string
	bytes int
}

// New begins a tile.
func New(t geo.Tile) *Tile {
	return &Tile{area: t, keys: map[string]uint64{}, values: map[uint32]uint32{}, seed: maphash.MakeSeed()}
}

// Expect makes room for as many features.
func (t *Tile) Expect(count int) {
	const typical = 32 // bytes of a point
	t.features = make([]byte, 0, count*typical)
	t.heads = make([]byte, 0, count*typical)
	t.values = make(map[uint32]uint32, 2*count)
	t.offsets = make([]int, 0, 2*count)
}

// Len returns the number of features in the tile.
func (t *Tile) Len() int { return t.count }

// Tag adds a property to the next feature. The value is a string, int64, float64, json.Number or bool; others are ignored,
// because tiles have no null. A number with too many digits is rounded.
func (t *Tile) Tag(name string, value any) {
	if long, isLong := value.(json.Number); isLong {
		value, _ = long.Float64() // it has been in range
	}
	if number, isFloat := value.(float64); isFloat && math.IsNaN(number) {
		return
	}
	t.one = appendValue(t.one[:0], value)
	t.tag(name, t.one)
}

// TagText is Tag for a string, and makes no copy of it.
func (t *Tile) TagText(name string, text []byte) {
	t.one = protowire.AppendBytes(protowire.AppendTag(t.one[:0], valueString, protowire.BytesType), text)
	t.tag(name, t.one)
}

func (t *Tile) tag(name string, encoded []byte) {
	if t.area.Columns != nil && !t.area.Columns[name] {
		return
	}
	before := len(t.heads) + len(t.tags)
	key, known := t.keys[name]
	if !known {
		if t.omitted[name] {
			return
		}
		t.columns = append(t.columns, column{name: name})
		key = uint64(len(t.keys))
		t.keys[name] = key
		t.heads = protowire.AppendString(protowire.AppendTag(t.heads, layerKeys, protowire.BytesType), name)
	}
	switch {
	case len(encoded) == 0:
	case t.inline:
		t.tags = protowire.AppendBytes(protowire.AppendVarint(t.tags, key), encoded)
	default:
		t.tags = protowire.AppendVarint(protowire.AppendVarint(t.tags, key), uint64(t.intern(encoded)))
	}
	t.columns[key].bytes += len(t.heads) + len(t.tags) - before
}

// intern returns the number of a value, which it adds if it is new. No encoded value is the beginning of another one.
func (t *Tile) intern(encoded []byte) uint32 {
	for hash := uint32(maphash.Bytes(t.seed, encoded)); ; hash++ {
		number, taken := t.values[hash]
		if !taken {
			number = uint32(len(t.offsets))
			t.heads = protowire.AppendBytes(protowire.AppendTag(t.heads, layerValues, protowire.BytesType), encoded)
			t.values[hash] = number
			t.offsets = append(t.offsets, len(t.heads)-len(encoded))
		}
		if bytes.HasPrefix(t.heads[t.offsets[number]:], encoded) {
			return number
		}
	}
}

func appendValue(out []byte, value any) []byte {
	switch v := value.(type) {
	case string:
		return protowire.AppendString(protowire.AppendTag(out, valueString, protowire.BytesType), v)
	case float64:
		return protowire.AppendFixed64(protowire.AppendTag(out, valueDouble, protowire.Fixed64Type), math.Float64bits(v))
	case int64:
		if v < 0 {
			return protowire.AppendVarint(protowire.AppendTag(out, valueSint, protowire.VarintType), protowire.EncodeZigZag(v))
		}
		return protowire.AppendVarint(protowire.AppendTag(out, valueUint, protowire.VarintType), uint64(v))
	case bool:
		return protowire.AppendVarint(protowire.AppendTag(out, valueBool, protowire.VarintType), protowire.EncodeBool(v))
	}
	return out
}

// Add writes a feature with the properties that were tagged since the last one, unless it is outside the tile. The geometry
// is in Web Mercator. Add is part of the released API; drivers use a Builder, which also limits the tile's size.
func (t *Tile) Add(id any, geometry orb.Geometry) {
	b := NewBuilder(t.area, Source{})
	b.Add(0, geometry)
	if d := newDraft(b); len(d.shapes) > 0 {
		t.write(id, uint64(d.shapes[0].kind), d.draw(d.shapes))
	}
	t.tags = t.tags[:0]
}

// write adds a feature with the tagged properties. The format only has ids that are non-negative integers.
func (t *Tile) write(id any, kind uint64, geometry []byte) {
	out := t.one[:0]
	if number, isWhole := id.(int64); isWhole && number >= 0 {
		out = protowire.AppendVarint(protowire.AppendTag(out, featureID, protowire.VarintType), uint64(number))
	}
	if len(t.tags) > 0 {
		out = protowire.AppendBytes(protowire.AppendTag(out, featureTags, protowire.BytesType), t.tags)
	}
	out = protowire.AppendVarint(protowire.AppendTag(out, featureType, protowire.VarintType), kind)
	out = protowire.AppendBytes(protowire.AppendTag(out, featureGeometry, protowire.BytesType), geometry)
	t.features = protowire.AppendBytes(protowire.AppendTag(t.features, layerFeatures, protowire.BytesType), out)
	t.one = out
	t.tags = t.tags[:0]
	t.count++
}

// size returns the bytes of the features and values so far.
func (t *Tile) size() int { return len(t.features) + len(t.heads) }

// Bytes returns the tile, or nil if it has no features.
func (t *Tile) Bytes() []byte {
	if t.count == 0 {
		return nil
	}
	begin := protowire.AppendVarint(protowire.AppendTag(nil, layerVersion, protowire.VarintType), 2)
	begin = protowire.AppendString(protowire.AppendTag(begin, layerName, protowire.BytesType), t.area.Name)
	end := protowire.AppendVarint(protowire.AppendTag(nil, layerExtent, protowire.VarintType), Extent)
	length := len(begin) + len(t.features) + len(t.heads) + len(end)
	tile := protowire.AppendTag(make([]byte, 0, length+2*binary.MaxVarintLen64), tileLayers, protowire.BytesType)
	tile = protowire.AppendVarint(tile, uint64(length))
	for _, part := range [][]byte{begin, t.features, t.heads, end} {
		tile = append(tile, part...)
	}
	return tile
}
