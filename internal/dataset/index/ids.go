package index

import (
	"bytes"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
)

// IDs are the ids of the features for all layers that name the same column, or none. Ids from the file are always kept.
// A feature without an id, or with that of an earlier one, gets its position as id, counted from 1.
type IDs struct {
	data   *Index
	column string   // the property with the ids; empty for the features' own ids
	table  []uint64 // see idTable
	own    []uint64 // one bit for each feature that keeps the id from the file
	given  bool     // at least one feature has an id there
	texts  bool     // at least one id is a string

	made      int // the number of features that get their positions as ids although others have ids
	missing   int // first feature without an id, counted from 1; 0 if there is none
	duplicate int // first feature with the same id as an earlier one, counted from 1; 0 if there is none
}

// idTable has a key for each feature with an id: a hash of the id in the upper half, and the feature in the lower one.
// Sorted, it finds features and repeated ids, and needs no id in memory.
type idTable struct {
	keys  []uint64
	texts bool
}

func (t *idTable) add(feature int, id []byte) {
	if len(id) > 0 {
		t.keys = append(t.keys, hashID(rawjson.Plain(id))<<32|uint64(feature))
		t.texts = t.texts || rawjson.IsString(id)
	}
}

// hashID returns 32 bits of FNV-1a. Files store the result, so it has no seed.
func hashID(text []byte) uint64 {
	const (
		basis = 14695981039346656037
		prime = 1099511628211
	)
	hash := uint64(basis)
	for _, c := range text {
		hash = (hash ^ uint64(c)) * prime
	}
	return hash>>32 ^ hash&math.MaxUint32
}

// idCache has the IDs of each column that layers name.
type idCache struct {
	mu       sync.Mutex
	byColumn map[string]*IDs
	// byFilter has the results of LayerIDs that differ from those of their column.
	byFilter map[filteredIDs]*IDs
}

type filteredIDs struct{ column, filter string }

// IDs returns the ids that the features are served with in a layer with this idColumn. Unless the index was built for that
// column, the first call reads all features.
func (x *Index) IDs(column string) *IDs {
	if x.meta.KeyColumn != "" {
		column = ""
	}
	x.ids.mu.Lock()
	defer x.ids.mu.Unlock()
	if ids := x.ids.byColumn[column]; ids != nil {
		return ids
	}
	table := idTable{keys: x.idKeys, texts: x.meta.TextIDs}
	if column != x.meta.IDColumn {
		table = idTable{}
		for i := range x.Len() {
			table.add(i, x.GivenID(column, i))
		}
		slices.Sort(table.keys)
	}
	ids := &IDs{data: x, column: column, table: table.keys, texts: table.texts, given: len(table.keys) > 0}
	ids.findMissing()
	ids.findDuplicates(func(int) bool { return true })
	x.ids.byColumn[column] = ids
	return ids
}

// LayerIDs returns the ids that a layer serves. With Layer.VisibleIDs, an id belongs to the first visible feature that has it,
// and hidden features are no duplicates. So the current row of a history table keeps the id that its old versions share.
func (x *Index) LayerIDs(layer *model.Layer) *IDs {
	all := x.IDs(layer.IDColumn)
	if !layer.VisibleIDs || layer.Filter == "" || all.duplicate == 0 {
		return all
	}
	x.ids.mu.Lock()
	defer x.ids.mu.Unlock()
	key := filteredIDs{all.column, layer.Filter}
	if ids := x.ids.byFilter[key]; ids != nil {
		return ids
	}
	visible, err := x.Visible(layer)
	if err != nil {
		return all // the layer is not served at all
	}
	ids := &IDs{data: x, column: all.column, table: visibleFirst(all.table, visible), texts: all.texts, given: all.given}
	ids.findMissing()
	ids.findDuplicates(visible)
	if x.ids.byFilter == nil {
		x.ids.byFilter = map[filteredIDs]*IDs{}
	}
	x.ids.byFilter[key] = ids
	return ids
}

// visibleFirst returns the keys of an idTable, with the visible features first among those that have the same hash.
func visibleFirst(keys []uint64, visible func(feature int) bool) []uint64 {
	ordered := make([]uint64, 0, len(keys))
	var hidden []uint64
	for at, key := range keys {
		switch {
		case at+1 == len(keys) || keys[at+1]>>32 != key>>32: // the last with its hash needs no test
			ordered = append(append(ordered, key), hidden...)
			hidden = hidden[:0]
		case visible(int(uint32(key))):
			ordered = append(ordered, key)
		default:
			hidden = append(hidden, key)
		}
	}
	return ordered
}

func (ids *IDs) findMissing() {
	count := ids.data.Len()
	ids.own = make([]uint64, (count+63)/64)
	for _, key := range ids.table {
		ids.own[uint32(key)/64] |= 1 << (key % 64)
	}
	if ids.given {
		ids.made = count - len(ids.table)
	}
	for i := range count {
		if !ids.keeps(i) {
			ids.missing = i + 1
			return
		}
	}
}

// findDuplicates reads only the ids whose hashes are equal. Only visible features lose their ids.
func (ids *IDs) findDuplicates(visible func(feature int) bool) {
	var taken map[string]bool // the ids with the present hash
	for at := 1; at < len(ids.table); at++ {
		previous := ids.table[at-1]
		key := ids.table[at]
		if previous>>32 != key>>32 {
			taken = nil
			continue
		}
		if taken == nil {
			taken = map[string]bool{string(ids.text(previous)): true}
		}
		if text := ids.text(key); !taken[string(text)] {
			taken[string(text)] = true
			continue
		}
		feature := int(uint32(key))
		if !visible(feature) {
			continue
		}
		ids.own[feature/64] &^= 1 << (feature % 64)
		ids.made++
		if ids.duplicate == 0 || feature < ids.duplicate {
			ids.duplicate = feature + 1
		}
	}
}

// text returns the id for which a key of the table stands.
func (ids *IDs) text(key uint64) []byte {
	return rawjson.Plain(ids.data.GivenID(ids.column, int(uint32(key))))
}

func (ids *IDs) keeps(feature int) bool { return ids.own[feature/64]&(1<<(feature%64)) != 0 }

// Given reports whether at least one id comes from the file.
func (ids *IDs) Given() bool { return ids.given }

// Unique reports whether the file gives every feature an id of its own.
func (ids *IDs) Unique() bool { return ids.given && ids.made == 0 }

// Repeated yields each feature with a duplicate id, in file order, together with the first feature that has this id.
// An empty string counts as a missing id.
func (ids *IDs) Repeated() iter.Seq2[int, int] {
	return func(yield func(feature, owner int) bool) {
		if ids.duplicate == 0 {
			return
		}
		for feature := ids.duplicate - 1; feature < ids.data.Len(); feature++ {
			if ids.keeps(feature) {
				continue
			}
			if id := ids.text(uint64(feature)); len(id) > 0 && !yield(feature, ids.lookup(id)) {
				return
			}
		}
	}
}

// key returns the name of the ids from which pages continue. It is empty if ids depend on the order of the file.
func (ids *IDs) key() string {
	switch {
	case !ids.Unique():
		return ""
	case ids.column == "":
		return "id"
	}
	return "properties." + ids.column
}

// GivenID returns the id that the file contains for a feature, as JSON. It is empty if there is none.
func (x *Index) GivenID(column string, feature int) []byte {
	if column != "" {
		return idIn(x.Properties(feature), column)
	}
	e := x.entry(feature)
	return x.part(e.offset, e.id)
}

// idIn returns the value of a property as an id, or nil if it cannot be one.
func idIn(properties []byte, column string) []byte {
	value := rawjson.Member(properties, column)
	if !rawjson.IsString(value) && !rawjson.IsNumber(value) {
		return nil
	}
	return canonical(value)
}

// canonical writes whole numbers without a fraction, because pandas writes the id 1 as 1.0 if another id is missing.
func canonical(id []byte) []byte {
	if !rawjson.IsNumber(id) || !bytes.ContainsAny(id, ".eE") {
		return id
	}
	const exact = 1 << 53
	value, err := strconv.ParseFloat(string(id), 64)
	if err != nil || value != math.Trunc(value) || math.Abs(value) >= exact {
		return id
	}
	return strconv.AppendInt(nil, int64(value), 10)
}

// At returns a feature's id as JSON, perhaps in scratch. It is empty if the layer names a column that no feature has. A
// position gets "-" added while another feature has it as its id.
func (ids *IDs) At(feature int, scratch []byte) []byte {
	switch {
	case ids.keeps(feature):
		return ids.data.GivenID(ids.column, feature)
	case !ids.given && ids.column != "":
		return nil
	}
	id := strconv.AppendInt(scratch[:0], int64(feature)+1, 10)
	for ids.given && ids.lookup(id) >= 0 {
		id = append(id, '-')
	}
	if id[len(id)-1] == '-' {
		return rawjson.Quote(string(id))
	}
	return id
}

// lookup returns the first feature to which the file gives an id, or -1.
func (ids *IDs) lookup(text []byte) int {
	hash := hashID(text)
	at, _ := slices.BinarySearch(ids.table, hash<<32)
	for ; at < len(ids.table) && ids.table[at]>>32 == hash; at++ {
		if bytes.Equal(ids.text(ids.table[at]), text) {
			return int(uint32(ids.table[at]))
		}
	}
	return -1
}

// find returns the feature with the id. It also accepts whole numbers as the file spells them, because links from
// older builds contain those.
func (ids *IDs) find(id string) (int, bool) {
	if ids.data.meta.Traits.UUIDs {
		id = strings.ToLower(id)
	}
	feature, found := ids.findExact([]byte(id))
	if !found && ids.given {
		return ids.findExact(canonical([]byte(id)))
	}
	return feature, found
}

func (ids *IDs) findExact(id []byte) (int, bool) {
	if feature := ids.lookup(id); feature >= 0 {
		return feature, true
	}
	position, err := strconv.Atoi(string(bytes.TrimRight(id, "-")))
	if err != nil || position < 1 || position > ids.data.Len() {
		return 0, false
	}
	return position - 1, bytes.Equal(rawjson.Plain(ids.At(position-1, nil)), id)
}
