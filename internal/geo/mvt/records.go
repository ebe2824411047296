package mvt

import (
	"bytes"
	"cmp"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// compactRecord replaces the record of a driver when records take too much memory. It has only the columns that the tile
// shows, so omitting one frees its memory.
type compactRecord struct {
	id      any
	columns []column
	tags    []byte // for each value, the number of its column and its encoding
}

// Records yields the record of each feature that the tile may show, some repeatedly. A driver that retained only ids, with
// the size 0, can so read the values of these few before it calls Bytes.
func (b *Builder) Records(yield func(record any) bool) {
	for i := range b.unmerged.parts {
		if !yield(b.unmerged.parts[i].owner.record) {
			return
		}
	}
	for kind := range b.samplers {
		for _, r := range b.samplers[kind].representatives {
			if !yield(r.record) {
				return
			}
		}
	}
}

func (b *Builder) newTile() *Tile {
	tile := New(b.tile)
	tile.omitted = b.omitted
	return tile
}

// describe tags the properties of a feature, and returns its id.
func (b *Builder) describe(tile *Tile, f *feature) (id any) {
	record, compacted := f.record.(*compactRecord)
	if !compacted {
		return b.source.Describe(tile, f.key, f.record)
	}
	for rest := record.tags; len(rest) > 0; {
		number, numberBytes := protowire.ConsumeVarint(rest)
		value, valueBytes := protowire.ConsumeBytes(rest[numberBytes:])
		tile.tag(record.columns[number].name, value)
		rest = rest[numberBytes+valueBytes:]
	}
	return record.id
}

// omitLargest omits the largest column, and further ones until the rest take at most so many bytes.
func (b *Builder) omitLargest(columns []column, room int) {
	if b.omitted == nil {
		b.omitted = map[string]bool{}
	}
	bySize := slices.SortedStableFunc(slices.Values(columns), func(p, q column) int { return cmp.Compare(p.bytes, q.bytes) })
	for i, c := range bySize {
		room -= c.bytes
		if room < 0 || i == len(bySize)-1 {
			b.omitted[c.name] = true
		}
	}
}

// recordBytes returns the memory of the largest set of records.
func (b *Builder) recordBytes() int {
	return max(b.unmerged.recordBytes, b.samplers[typePoint].bytes, b.samplers[typeLine].bytes, b.samplers[typePolygon].bytes)
}

// shrinkRecords frees at least half of the memory for records, by omitting columns if necessary.
func (b *Builder) shrinkRecords() {
	const room = maxRetainedBytes / 2
	b.compactAll()
	for b.recordBytes() > room {
		b.omitLargest(b.recorder.columns, room)
		b.compactAll()
	}
}

func (b *Builder) compactAll() {
	b.recorder = b.newTile()
	b.recorder.inline = true
	done := map[uint32]*feature{} // by serial, because each part has a copy of its feature
	compactOnce := func(f *feature) (added int) {
		if same := done[f.serial]; same != nil {
			*f = *same
			return 0
		}
		b.compact(f)
		done[f.serial] = f
		return int(f.size)
	}
	b.unmerged.recordBytes = 0
	for i := range b.unmerged.parts {
		b.unmerged.recordBytes += compactOnce(&b.unmerged.parts[i].owner)
	}
	for kind := range b.samplers {
		s := &b.samplers[kind]
		s.bytes = 0
		clear(s.shares)
		for i := range s.representatives {
			r := &s.representatives[i]
			compactOnce(&r.feature)
			s.count(&r.feature, 1)
		}
	}
	if b.current.record != nil {
		compactOnce(&b.current)
	}
}

func (b *Builder) compact(f *feature) {
	b.recorder.tags = b.recorder.tags[:0]
	id := b.describe(b.recorder, f)
	f.record = &compactRecord{id: id, columns: b.recorder.columns, tags: bytes.Clone(b.recorder.tags)}
	f.size = int32(min(len(b.recorder.tags), maxRetainedBytes))
}
