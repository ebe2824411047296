package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/fnv"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

// In each case of these tests, one check alone decides.

// element is one element of a page of bbolt.
type element struct {
	flags      uint32
	key, value string
}

func leafOf(id uint64, elements ...element) []byte {
	order := binary.NativeEndian
	page := bytes.Repeat([]byte{0}, pageHeader+len(elements)*pageElement)
	order.PutUint64(page, id)
	order.PutUint16(page[8:], leafPage)
	order.PutUint16(page[10:], uint16(len(elements)))
	for i, e := range elements {
		at := pageHeader + i*pageElement
		for field, value := range []int{int(e.flags), len(page) - at, len(e.key), len(e.value)} {
			order.PutUint32(page[at+4*field:], uint32(value))
		}
		page = append(append(page, e.key...), e.value...)
	}
	return page
}

// bucketOf returns a bucket whose elements are on another page, or in its value if the root is 0.
func bucketOf(root uint64, inline []byte) string {
	return string(append(binary.NativeEndian.AppendUint64(nil, root), append(make([]byte, 8), inline...)...))
}

// smallLog are the parts of a file of bbolt with four pages: two descriptions, the buckets, and the entries of the log.
type smallLog struct {
	magic, version   uint32
	pageSize, second int
	sum              uint64 // is added to the checksums
	buckets, entries []byte
	size             int64
}

func (s *smallLog) bytes() []byte {
	order := binary.NativeEndian
	file := make([]byte, 4*s.pageSize)
	for i, pageSize := range []int{s.pageSize, s.second} {
		meta := file[i*s.pageSize+pageHeader:]
		order.PutUint32(meta, s.magic)
		order.PutUint32(meta[4:], s.version)
		order.PutUint32(meta[8:], uint32(pageSize))
		order.PutUint64(meta[16:], 2)
		order.PutUint64(meta[40:], 4)
		order.PutUint64(meta[48:], uint64(9-i)) // the first one is the newer
		sum := fnv.New64a()
		_, _ = sum.Write(meta[:metaSize-8]) // never fails
		order.PutUint64(meta[metaSize-8:], sum.Sum64()+s.sum)
	}
	copy(file[2*s.pageSize:], s.buckets)
	copy(file[3*s.pageSize:], s.entries)
	return file
}

func TestDamagedPages(t *testing.T) {
	votes := element{bucketElement, "conf", bucketOf(0, leafOf(0, element{0, currentTermKey, "7"}))}
	logs := element{bucketElement, "logs", bucketOf(3, nil)}
	entry := element{0, "8 bytes.", "an entry"}
	next := element{0, "9 bytes.", "an entry"}
	number := func(page []byte, at int, value uint32) []byte {
		binary.NativeEndian.PutUint32(page[at:], value)
		return page
	}
	for name, test := range map[string]struct {
		spoil func(*smallLog)
		want  string
	}{
		"sound":            {func(*smallLog) {}, ""},
		"another file":     {func(s *smallLog) { s.magic++ }, "does not match its checksum"},
		"another version":  {func(s *smallLog) { s.version++ }, "does not match its checksum"},
		"another checksum": {func(s *smallLog) { s.sum++ }, "does not match its checksum"},
		"small pages": {func(s *smallLog) {
			s.pageSize = minPage / 2
			s.second = minPage / 2
		}, "page size"},
		"large pages": {func(s *smallLog) {
			s.pageSize = 2 * maxPage
			s.second = 2 * maxPage
		}, "page size"},
		"two sizes of pages":  {func(s *smallLog) { s.second *= 2 }, "page size"},
		"half a page":         {func(s *smallLog) { s.size = minPage*2 - 1 }, "page size"},
		"a lost page":         {func(s *smallLog) { s.size = 3 * minPage }, "is truncated"},
		"no bucket":           {func(s *smallLog) { s.buckets = leafOf(2, votes, element{0, "logs", logs.value}) }, "is no bucket"},
		"half a bucket":       {func(s *smallLog) { s.buckets = leafOf(2, votes, element{bucketElement, "logs", "short"}) }, "is no bucket"},
		"a bucket in another": {func(s *smallLog) { s.entries = leafOf(3, element{bucketElement, entry.key, "an entry"}) }, "does not belong"},
		"a short index":       {func(s *smallLog) { s.entries = leafOf(3, element{0, "1", "an entry"}) }, "does not belong"},
		"an unknown vote": {func(s *smallLog) {
			s.buckets = leafOf(2, element{bucketElement, "conf", bucketOf(0, leafOf(0, element{0, "Term", "7"}))}, logs)
		}, "does not belong"},
		"a page that is none": {func(s *smallLog) { s.buckets = leafOf(2, votes, element{bucketElement, "logs", bucketOf(4, nil)}) }, "is in use twice, or does not exist"},
		"a page of two":       {func(s *smallLog) { s.buckets = leafOf(2, votes, element{bucketElement, "logs", bucketOf(2, nil)}) }, "is in use twice, or does not exist"},
		"a page elsewhere":    {func(s *smallLog) { s.entries = leafOf(2, entry) }, "is not what it should be"},
		"a page without end":  {func(s *smallLog) { s.entries = number(leafOf(3, entry), 12, 1) }, "is not what it should be"},
		"no page in a bucket": {func(s *smallLog) {
			s.buckets = leafOf(2, element{bucketElement, "conf", bucketOf(0, []byte("short"))}, logs)
		}, "cut off"},
		"no leaf in a bucket": {func(s *smallLog) {
			s.buckets = leafOf(2, element{bucketElement, "conf", bucketOf(0, number(leafOf(0), 8, branchPage))}, logs)
		}, "is no leaf"},
		"too many elements":    {func(s *smallLog) { s.entries = number(leafOf(3, entry), 10, 1000) }, "cut off"},
		"too few elements":     {func(s *smallLog) { s.entries = number(leafOf(3, entry, next), 10, 1) }, "number of elements is wrong"},
		"an element elsewhere": {func(s *smallLog) { s.entries = number(leafOf(3, entry, next), pageHeader+pageElement+4, 0) }, "lies outside"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &smallLog{
				magic: metaMagic, version: metaVersion, pageSize: minPage, second: minPage,
				buckets: leafOf(2, votes, logs), entries: leafOf(3, entry),
			}
			test.spoil(s)
			file := s.bytes()
			if s.size == 0 {
				s.size = int64(len(file))
			}
			err := walkBolt(bytes.NewReader(file), s.size)
			if (err == nil) != (test.want == "") || (err != nil && !strings.Contains(err.Error(), test.want)) {
				t.Errorf("%v", err)
			}
		})
	}
}

// A vote or a term is used only if it is what was written (I15).
func TestI15DamagedVotes(t *testing.T) {
	key := []byte("key")
	number := binary.BigEndian.AppendUint64(nil, 7)
	sealed := func(value []byte) []byte { return slices.Concat(value, valueChecksum(key, value)) }
	marked := func(value string) []byte { return slices.Concat(textMark[:], sealed([]byte(value))) }
	for name, test := range map[string]struct {
		content []byte
		text    bool
		sound   bool
	}{
		"a number": {sealed(number), false, true}, "a number of an older build": {number, false, true},
		"half a number": {number[:7], false, false}, "another number": {sealed(number)[1:], false, false},
		"a text": {marked("node1/1/a"), true, true}, "a text of an older build": {[]byte("10.0.0.1:7701"), true, true},
		"a text without its mark": {sealed([]byte("\x01node1")), true, false}, "only a mark": {textMark[:], true, false},
		"another text": {append(marked("node1"), 1), true, false},
	} {
		store := raft.NewInmemStore()
		if err := store.Set(key, test.content); err != nil {
			t.Fatal(err)
		}
		votes := &checkedVotes{StableStore: store, failStop: &failStop{}}
		var err error
		if test.text {
			_, err = votes.Get(key)
		} else {
			_, err = votes.GetUint64(key)
		}
		if (err == nil) != test.sound || (err != nil && !errors.Is(err, failure.ErrDamagedLog)) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// misplaced is a log that returns its first entry for every index.
type misplaced struct{ raft.LogStore }

func (m misplaced) GetLog(_ uint64, log *raft.Log) error { return m.LogStore.GetLog(1, log) }

func TestEntryAtAnotherPlace(t *testing.T) {
	log := &checkedLog{LogStore: misplaced{raft.NewInmemStore()}, failStop: &failStop{}}
	if err := log.StoreLog(command(1, "entry")); err != nil {
		t.Fatal(err)
	}
	if err := log.GetLog(1, &raft.Log{}); err != nil {
		t.Error(err)
	}
	if err := log.GetLog(2, &raft.Log{}); !errors.Is(err, failure.ErrDamagedLog) || log.failStop.failure() == nil {
		t.Errorf("it is handed out, or the node goes on: %v", err)
	}
}

// If nothing was written, nothing on the disk is unknown, and the node continues.
func TestWritesThatDidNotHappen(t *testing.T) {
	for cause, want := range map[error]error{
		bolterrors.ErrDatabaseNotOpen: bolterrors.ErrDatabaseNotOpen, syscall.EMFILE: failure.ErrFileLimit, syscall.ENFILE: failure.ErrFileLimit,
	} {
		f := &failStop{}
		if err := f.write(LogFile, func() error { return cause }); !errors.Is(err, want) || f.failure() != nil {
			t.Errorf("%v: %v, the node ends with %v", cause, err, f.failure())
		}
	}
}
