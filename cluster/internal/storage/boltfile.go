package storage

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

// The parts of bbolt's file format that are needed to find damage
// (https://github.com/etcd-io/bbolt, internal/common). bbolt has checksums only
// for its first two pages. If one of them is damaged it uses the other one,
// which may be older. If other pages are damaged, it can panic, loop for ever,
// or make a missing bucket again.
const (
	pageHeader    = 16
	pageElement   = 16
	bucketHeader  = 16
	metaSize      = 64
	metaMagic     = 0xED0CDAED
	metaVersion   = 2
	branchPage    = 1
	leafPage      = 2
	bucketElement = 1
	minPage       = 1 << 10
	maxPage       = 1 << 16
)

// buckets are those of raft-boltdb, sorted, and votes what raft keeps in the
// first: under another name it would not be found, and forgotten.
var (
	buckets = [...]string{"conf", "logs"}
	votes   = [...]string{currentTermKey, candidateKey, "LastVoteTerm"}
)

const candidateKey = "LastVoteCand"

// checkLogFile checks raft.db for damage before bbolt opens it, because bbolt
// can crash on a damaged file.
func checkLogFile(path string) error {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // bbolt creates it
	}
	if err != nil {
		return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	if !lockShared(file) {
		return file.Close() // another process is using it, which bbolt will say
	}
	dropPageCache(file)
	info, err := file.Stat()
	if err == nil && info.Size() > 0 {
		err = walkBolt(file, info.Size())
	}
	if err != nil {
		err = fmt.Errorf("%w: %s: %w: %s", failure.ErrDamagedLog, path, err, JoinAnew)
	}
	return errors.Join(err, unlock(file), file.Close())
}

// boltWalk visits every page that is in use.
type boltWalk struct {
	file     io.ReaderAt
	pageSize int64
	pages    uint64 // below the high-water mark
	seen     map[uint64]bool
}

type boltMeta struct {
	pageSize       uint32
	root, end, txn uint64
}

func walkBolt(file io.ReaderAt, size int64) error {
	newest, err := boltMetas(file, size)
	if err != nil {
		return err
	}
	// Even if only free pages are missing, bbolt would use them later, and read beyond its memory map.
	if newest.end > uint64(size)/uint64(newest.pageSize) {
		return errors.New("it is truncated")
	}
	w := &boltWalk{file: file, pageSize: int64(newest.pageSize), pages: newest.end, seen: map[uint64]bool{0: true, 1: true}}
	var found []string
	err = w.page(newest.root, keyRange{}, func(flags uint32, key, value []byte) error {
		found = append(found, string(key))
		if flags != bucketElement || len(value) < bucketHeader {
			return fmt.Errorf("%q is no bucket", key)
		}
		return w.bucket(string(key), value)
	})
	if err == nil && len(found) > 0 && !slices.Equal(found, buckets[:]) {
		err = fmt.Errorf("it has the buckets %q, not %q", found, buckets)
	}
	return err
}

// boltMetas reads the first two pages, which both describe the whole file, and
// returns the newer description. It fails if one of them is damaged, because
// that one may be the newer one, with the entries that were acknowledged last.
func boltMetas(file io.ReaderAt, size int64) (newest boltMeta, err error) {
	first, err := readMeta(file, 0)
	if err != nil {
		return newest, err
	}
	second, err := readMeta(file, int64(first.pageSize))
	if err != nil {
		return newest, err
	}
	newest = slices.MaxFunc([]boltMeta{first, second}, func(a, b boltMeta) int { return cmp.Compare(a.txn, b.txn) })
	if first.pageSize != second.pageSize || newest.pageSize < minPage || newest.pageSize > maxPage || int64(newest.pageSize)*2 > size {
		return newest, errors.New("its page size cannot be right")
	}
	return newest, nil
}

func readMeta(file io.ReaderAt, offset int64) (boltMeta, error) {
	raw := make([]byte, pageHeader+metaSize)
	if _, err := file.ReadAt(raw, offset); err != nil {
		return boltMeta{}, err
	}
	order := binary.NativeEndian
	meta := raw[pageHeader:]
	sum := fnv.New64a()
	_, _ = sum.Write(meta[:metaSize-8]) // never fails
	if order.Uint32(meta) != metaMagic || order.Uint32(meta[4:]) != metaVersion || order.Uint64(meta[metaSize-8:]) != sum.Sum64() {
		return boltMeta{}, fmt.Errorf("its page at %d does not match its checksum", offset)
	}
	return boltMeta{
		pageSize: order.Uint32(meta[8:]), root: order.Uint64(meta[16:]), end: order.Uint64(meta[40:]), txn: order.Uint64(meta[48:]),
	}, nil
}

func (w *boltWalk) bucket(name string, value []byte) error {
	check := func(flags uint32, key, _ []byte) error {
		belongs := len(key) == numberSize // the index of an entry
		if name == buckets[0] {
			belongs = slices.Contains(votes[:], string(key))
		}
		if flags != 0 || !belongs {
			return fmt.Errorf("%q does not belong into the bucket %q", key, name)
		}
		return nil
	}
	if root := binary.NativeEndian.Uint64(value); root != 0 {
		return w.page(root, keyRange{}, check)
	}
	inline := value[bucketHeader:]
	if len(inline) >= pageHeader && binary.NativeEndian.Uint16(inline[8:]) != leafPage {
		return fmt.Errorf("the page inside the bucket %q is no leaf", name)
	}
	return w.leaf(inline, keyRange{}, check)
}

// keyRange has the keys that bbolt looks for in a page. A nil end is open.
type keyRange struct{ from, below []byte }

// check returns an error unless a page's keys ascend within the range. bbolt would miss any other key, or panic.
func (r keyRange) check(keys [][]byte) error {
	for i, key := range keys {
		if i > 0 && bytes.Compare(keys[i-1], key) >= 0 {
			return errors.New("its keys are not in order")
		}
		if bytes.Compare(key, r.from) < 0 || (r.below != nil && bytes.Compare(key, r.below) >= 0) {
			return errors.New("one of its keys belongs to another page")
		}
	}
	return nil
}

// page visits a page and all pages below it.
func (w *boltWalk) page(id uint64, within keyRange, visit func(flags uint32, key, value []byte) error) error {
	if id >= w.pages || w.seen[id] {
		return fmt.Errorf("page %d is in use twice, or does not exist", id)
	}
	head := make([]byte, pageHeader)
	if _, err := w.file.ReadAt(head, int64(id)*w.pageSize); err != nil {
		return err
	}
	order := binary.NativeEndian
	more := uint64(order.Uint32(head[12:]))
	if order.Uint64(head) != id || id+more >= w.pages {
		return fmt.Errorf("page %d is not what it should be", id)
	}
	for i := range more + 1 {
		if w.seen[id+i] {
			return fmt.Errorf("page %d overlaps page %d", id, id+i)
		}
		w.seen[id+i] = true
	}
	raw := make([]byte, int64(more+1)*w.pageSize)
	if _, err := w.file.ReadAt(raw, int64(id)*w.pageSize); err != nil {
		return err
	}
	var err error
	switch order.Uint16(head[8:]) {
	case leafPage:
		err = w.leaf(raw, within, visit)
	case branchPage:
		err = w.branch(raw, within, visit)
	default:
		err = errors.New("it is of no known kind")
	}
	if err != nil {
		return fmt.Errorf("page %d: %w", id, err)
	}
	return nil
}

// The offsets of the field in which an element says where its key begins.
const (
	branchPosition = 0
	leafPosition   = 4
)

// elements returns the elements of a page. Each begins at its header, and includes the data that follow.
func elements(raw []byte, position int) (each [][]byte, err error) {
	if len(raw) < pageHeader {
		return nil, errors.New("it is cut off")
	}
	count := int(binary.NativeEndian.Uint16(raw[10:]))
	if pageHeader+count*pageElement > len(raw) {
		return nil, errors.New("it is cut off")
	}
	// A count that is too low would hide entries. bbolt writes the first key right after the last header, and zeros after the data.
	if rest := raw[pageHeader:]; len(rest) >= pageElement && int(binary.NativeEndian.Uint32(rest[position:])) != count*pageElement {
		return nil, errors.New("its number of elements is wrong")
	}
	for i := range count {
		each = append(each, raw[pageHeader+i*pageElement:])
	}
	return each, nil
}

func (w *boltWalk) branch(raw []byte, within keyRange, visit func(flags uint32, key, value []byte) error) error {
	each, err := elements(raw, branchPosition)
	if err != nil {
		return err
	}
	var keys [][]byte
	for _, e := range each {
		key, err := part(e, uint64(binary.NativeEndian.Uint32(e[branchPosition:])), uint64(binary.NativeEndian.Uint32(e[4:])))
		if err != nil {
			return err
		}
		keys = append(keys, key)
	}
	if err := within.check(keys); err != nil {
		return err
	}
	bounds := slices.Concat(keys, [][]byte{within.below})
	for i, e := range each {
		if err := w.page(binary.NativeEndian.Uint64(e[8:]), keyRange{bounds[i], bounds[i+1]}, visit); err != nil {
			return err
		}
	}
	return nil
}

func (w *boltWalk) leaf(raw []byte, within keyRange, visit func(flags uint32, key, value []byte) error) error {
	each, err := elements(raw, leafPosition)
	if err != nil {
		return err
	}
	order := binary.NativeEndian
	var keys [][]byte
	for _, e := range each {
		at := uint64(order.Uint32(e[leafPosition:]))
		length := uint64(order.Uint32(e[8:]))
		key, err := part(e, at, length)
		if err != nil {
			return err
		}
		value, err := part(e, at+length, uint64(order.Uint32(e[12:])))
		if err != nil {
			return err
		}
		keys = append(keys, key)
		if err := visit(order.Uint32(e), key, value); err != nil {
			return err
		}
	}
	return within.check(keys)
}

func part(element []byte, at, length uint64) ([]byte, error) {
	if at < pageElement || at+length > uint64(len(element)) {
		return nil, errors.New("an element lies outside of it")
	}
	return element[at : at+length], nil
}
