package fsm

import (
	"crypto/sha256"
	"encoding/binary"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/google/btree"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// setHash is the sum, modulo 2^256 by lanes, of the hashes of the members of a
// set. It changes in constant time when a member does, and does not depend on
// the order in which members came (Clarke et al., "Incremental Multiset Hash
// Functions", ASIACRYPT 2003). It shows that nodes differ (I11). It does not
// show tampering, which the audit chain does.
type setHash [4]uint64

func (h setHash) plus(o setHash) setHash {
	for i := range h {
		h[i] += o[i]
	}
	return h
}

func (h setHash) minus(o setHash) setHash {
	for i := range h {
		h[i] -= o[i]
	}
	return h
}

func memberHash(table byte, key string, encoded []byte) setHash {
	digest := sha256.New()
	digest.Write([]byte{table})
	var size [4]byte
	binary.BigEndian.PutUint32(size[:], uint32(len(key)))
	digest.Write(size[:])
	digest.Write([]byte(key))
	digest.Write(encoded)
	var sum [sha256.Size]byte
	digest.Sum(sum[:0])
	var h setHash
	for i := range h {
		h[i] = binary.BigEndian.Uint64(sum[8*i:])
	}
	return h
}

// row is a record with its key and its hash, so that the record is encoded only once. The
// hash is nil for a record of an index, and zero for one that was put during the
// present change. The type does not depend on the record, so that all tables
// share one kind of tree, which is compiled only once.
type row struct {
	key   string
	value any
	hash  *setHash
}

// degree limits the nodes of a tree to 31 rows. A put copies the nodes on its way, so larger ones would cost it more time, and
// smaller ones more memory. As 32 rows fill a block of the allocator, nothing is lost at its end.
const degree = 16

// tree is an ordered set of rows, with their part of the state hash. Only the change that copied a tree alters it; once it
// is shared, it stays as it is.
type tree struct {
	*btree.BTreeG[row]
	// hash covers all rows except unhashed, the new ones that have no hash yet. They get it at the end of the change,
	// because a rehearsal needs no hashes, and a record may be put several times.
	hash     setHash
	unhashed []row
	shared   bool
	// cloning guards the tree's own note of which nodes it shares. Reading needs no lock.
	cloning sync.Mutex
}

func newTree() *tree {
	return &tree{BTreeG: btree.NewG(degree, func(a, b row) bool { return a.key < b.key }), shared: true}
}

// own returns a tree that the present change may alter: this one, or a copy, which shares all nodes with the original
// until they are changed.
func (t *tree) own() *tree {
	if !t.shared {
		return t
	}
	t.cloning.Lock()
	defer t.cloning.Unlock()
	return &tree{BTreeG: t.Clone(), hash: t.hash, unhashed: slices.Clone(t.unhashed)}
}

// share makes the tree immutable from now on. States are read by many at once, and their trees are shared already, so
// nothing is written then.
func (t *tree) share() {
	if !t.shared {
		t.shared = true
	}
}

// count adds a record to the hash, or to the records that have no hash yet.
func (t *tree) count(r row) {
	switch {
	case r.hash == nil:
	case *r.hash != setHash{}:
		t.hash = t.hash.plus(*r.hash)
	default:
		t.unhashed = append(t.unhashed, r)
	}
}

// forget removes a record from the hash, or from the records that have no hash yet.
func (t *tree) forget(old row) {
	switch {
	case old.hash == nil:
	case *old.hash != setHash{}:
		t.hash = t.hash.minus(*old.hash)
	default:
		t.unhashed = slices.DeleteFunc(t.unhashed, func(r row) bool { return r.hash == old.hash })
	}
}

// view is an ordered set of records to read: a table, or one of its indexes. Records may be put and dropped while its
// iterators run, which do not see that.
type view[T any] struct{ rows *tree }

func (v view[T]) get(key string) *T {
	r, ok := v.rows.Get(row{key: key})
	if !ok {
		return nil
	}
	return r.value.(*T)
}

func (v view[T]) len() int { return v.rows.Len() }

// first returns the record with the smallest key, nil if there is none.
func (v view[T]) first() *T {
	r, ok := v.rows.Min()
	if !ok {
		return nil
	}
	return r.value.(*T)
}

// all yields the records with a prefix, in the order of their keys.
func (v view[T]) all(prefix string) iter.Seq[*T] { return v.from(prefix, prefix) }

// from yields the records with a prefix whose key is at least start.
func (v view[T]) from(prefix, start string) iter.Seq[*T] {
	v.rows.share()
	return func(yield func(*T) bool) {
		v.rows.AscendGreaterOrEqual(row{key: start}, func(r row) bool {
			return strings.HasPrefix(r.key, prefix) && yield(r.value.(*T))
		})
	}
}

// back yields the records with a prefix whose key is at most end, in reverse.
func (v view[T]) back(prefix, end string) iter.Seq[*T] {
	v.rows.share()
	return func(yield func(*T) bool) {
		v.rows.DescendLessOrEqual(row{key: end}, func(r row) bool {
			return strings.HasPrefix(r.key, prefix) && yield(r.value.(*T))
		})
	}
}

// maxIndexes is the largest number of indexes that a table has.
const maxIndexes = 2

// schema is what a table's declaration says; see state_tables.go.
type schema[T any] struct {
	// id is the table's number in the state hash, and kind that of its records in snapshots. Neither is ever used again
	// for something else.
	id    byte
	kind  pb.SnapshotKind
	codec codec[T]
	key   func(*T) string
	// indexes are further keys by which the records are found. No two records may have the same.
	indexes []func(*T) string
	// sparse leaves a record out of each index in which its key is empty.
	sparse bool
	// summary encodes what the state hash covers of a record; nil if that is the whole record.
	summary func([]byte, *T) []byte
	// late is set for records that are few, large and often replaced. They are hashed only when somebody needs the hash
	// of the state.
	late bool
}

// covered appends what the state hash covers of a record.
func (s *schema[T]) covered(to []byte, value *T) []byte {
	if s.summary != nil {
		return s.summary(to, value)
	}
	return s.codec.append(to, value)
}

// table is an ordered map of records. Changing one copies the nodes that it shares, so that other copies of the table
// are unaffected.
type table[T any] struct {
	view[T]
	indexes [maxIndexes]*tree
	schema  *schema[T]
}

func newTable[T any](s *schema[T]) table[T] {
	t := table[T]{view: view[T]{newTree()}, schema: s}
	for i := range s.indexes {
		t.indexes[i] = newTree()
	}
	return t
}

// by returns the records in the order of an index.
func (t *table[T]) by(index int) view[T] { return view[T]{t.indexes[index]} }

func (t *table[T]) put(value *T) {
	r := row{key: t.schema.key(value), value: value}
	if !t.schema.late {
		r.hash = new(setHash)
	}
	t.insert(r)
}

func (t *table[T]) insert(r row) {
	t.rows = t.rows.own()
	old, replaced := t.rows.ReplaceOrInsert(r)
	if replaced {
		t.rows.forget(old)
	}
	t.rows.count(r)
	for i, key := range t.schema.indexes {
		now := key(r.value.(*T))
		if replaced {
			if before := key(old.value.(*T)); before != now {
				t.unindex(i, before)
			}
		}
		if t.isIndexed(now) {
			t.indexes[i] = t.indexes[i].own()
			t.indexes[i].ReplaceOrInsert(row{key: now, value: r.value})
		}
	}
}

func (t *table[T]) drop(key string) {
	t.rows = t.rows.own()
	old, ok := t.rows.Delete(row{key: key})
	if !ok {
		return
	}
	t.rows.forget(old)
	for i, key := range t.schema.indexes {
		t.unindex(i, key(old.value.(*T)))
	}
}

func (t *table[T]) isIndexed(key string) bool { return key != "" || !t.schema.sparse }

func (t *table[T]) unindex(index int, key string) {
	if t.isIndexed(key) {
		t.indexes[index] = t.indexes[index].own()
		t.indexes[index].Delete(row{key: key})
	}
}

// clear drops all records.
func (t *table[T]) clear() {
	for record := range t.all("") {
		t.drop(t.schema.key(record))
	}
}

// replace replaces all records by those of another table.
func (t *table[T]) replace(by table[T]) {
	t.clear()
	for record := range by.all("") {
		t.put(record)
	}
}

// encodings are for records that are encoded only for their hash.
var encodings = sync.Pool{New: func() any { return new([]byte) }}

// seal ends a change of the table: its new records get their hashes, and it becomes immutable.
func (t *table[T]) seal() {
	if len(t.rows.unhashed) > 0 {
		buffer := encodings.Get().(*[]byte)
		defer encodings.Put(buffer)
		for _, r := range t.rows.unhashed {
			*buffer = t.schema.covered((*buffer)[:0], r.value.(*T))
			*r.hash = memberHash(t.schema.id, r.key, *buffer)
			t.rows.hash = t.rows.hash.plus(*r.hash)
		}
		t.rows.unhashed = nil
	}
	t.rows.share()
	for i := range t.schema.indexes {
		t.indexes[i].share()
	}
}

// sum returns the table's part of the state hash.
func (t *table[T]) sum() setHash {
	if !t.schema.late {
		return t.rows.hash
	}
	buffer := encodings.Get().(*[]byte)
	defer encodings.Put(buffer)
	var sum setHash
	for value := range t.all("") {
		*buffer = t.schema.covered((*buffer)[:0], value)
		sum = sum.plus(memberHash(t.schema.id, t.schema.key(value), *buffer))
	}
	return sum
}

// join builds a key from several parts. The separator sorts before every other byte, so that all records of one name
// are next to each other.
func join(parts ...string) string {
	n := len(parts)
	for _, p := range parts {
		n += len(p)
	}
	b := make([]byte, 0, n)
	for i, p := range parts {
		if i > 0 {
			b = append(b, 0)
		}
		b = append(b, p...)
	}
	return string(b)
}

// number returns a key that sorts like the number. Keys are part of the state hash, which all builds must compute
// alike, so their form never changes.
func number(n uint64) string {
	const digits = "0123456789abcdef"
	var b [16]byte
	for i := len(b) - 1; i >= 0; i-- {
		b[i] = digits[n&0xf]
		n >>= 4
	}
	return string(b[:])
}
