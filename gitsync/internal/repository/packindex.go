package repository

import (
	"bufio"
	"bytes"
	"crypto/sha1" //nolint:gosec // the format has it
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"

	"github.com/go-git/go-git/v5/plumbing"
)

// The index of a pack in version 2, as gitformat-pack(5) has it: a fan-out table that says how many names begin with at most
// each first byte, then sorted names, checksums, offsets, and offsets that need more than 31 bits.
const (
	indexHead    = "\xfftOc\x00\x00\x00\x02"
	indexNames   = len(indexHead) + 256*4
	nameBytes    = 20
	indexTrailer = 2 * nameBytes
)

// writeIndex writes the index of a pack with these objects, which it sorts. An object that is there twice is listed once.
func writeIndex(to io.Writer, objects []packedObject, pack plumbing.Hash) error {
	slices.SortFunc(objects, func(a, b packedObject) int {
		if order := bytes.Compare(a.name[:], b.name[:]); order != 0 {
			return order
		}
		return int(a.location.offset() - b.location.offset())
	})
	objects = slices.CompactFunc(objects, func(a, b packedObject) bool { return a.name == b.name })
	sum := sha1.New() //nolint:gosec // the format has it
	buffered := bufio.NewWriterSize(io.MultiWriter(to, sum), 64<<10)
	number := make([]byte, 0, 8)
	write := func(n uint32) { _, _ = buffered.Write(binary.BigEndian.AppendUint32(number, n)) } // Flush returns the error
	_, _ = buffered.WriteString(indexHead)
	at := 0
	for first := range 256 {
		for at < len(objects) && int(objects[at].name[0]) == first {
			at++
		}
		write(uint32(at))
	}
	for i := range objects {
		_, _ = buffered.Write(objects[i].name[:])
	}
	for i := range objects {
		write(objects[i].crc)
	}
	var far []int64
	for i := range objects {
		offset := objects[i].location.offset()
		if offset > math.MaxInt32 {
			far = append(far, offset)
			offset = 1<<31 | int64(len(far)-1)
		}
		write(uint32(offset))
	}
	for _, offset := range far {
		_, _ = buffered.Write(binary.BigEndian.AppendUint64(number, uint64(offset)))
	}
	_, _ = buffered.Write(pack[:])
	if err := buffered.Flush(); err != nil {
		return err
	}
	_, err := to.Write(sum.Sum(nil))
	return err
}

var errIndex = errors.New("a malformed index")

// packIndex finds objects in the index of a pack, which stays on disk: a history of years has millions of objects, and a
// read looks for a few.
type packIndex struct {
	file   *os.File
	fanout [256]uint32
	far    int64
}

func openIndex(name string) (*packIndex, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	x := &packIndex{file: file}
	if err := x.readHead(); err != nil {
		_ = file.Close()
		return nil, err
	}
	return x, nil
}

func (x *packIndex) readHead() error {
	info, err := x.file.Stat()
	if err != nil {
		return err
	}
	head := make([]byte, indexNames)
	if _, err := x.file.ReadAt(head, 0); err != nil || string(head[:len(indexHead)]) != indexHead {
		return fmt.Errorf("%w: it does not begin as one of version 2", errIndex)
	}
	last := uint32(0)
	for i := range x.fanout {
		x.fanout[i] = binary.BigEndian.Uint32(head[len(indexHead)+4*i:])
		if x.fanout[i] < last {
			return fmt.Errorf("%w: its table is not in order", errIndex)
		}
		last = x.fanout[i]
	}
	x.far = int64(indexNames) + int64(last)*(nameBytes+4+4)
	if rest := info.Size() - x.far - indexTrailer; rest < 0 || rest%8 != 0 || rest/8 > int64(last) {
		return fmt.Errorf("%w: %d bytes for %d objects", errIndex, info.Size(), last)
	}
	return nil
}

func (x *packIndex) close() { _ = x.file.Close() } // nothing was written

// find returns where an object is in the pack; ok is false if it is not there.
func (x *packIndex) find(name plumbing.Hash) (offset int64, ok bool, err error) {
	from := uint32(0)
	to := x.fanout[name[0]]
	if name[0] > 0 {
		from = x.fanout[name[0]-1]
	}
	var found plumbing.Hash
	for from < to {
		middle := from + (to-from)/2
		if _, err := x.file.ReadAt(found[:], int64(indexNames)+int64(middle)*nameBytes); err != nil {
			return 0, false, err
		}
		order := bytes.Compare(found[:], name[:])
		switch {
		case order == 0:
			offset, err = x.offset(middle)
			return offset, err == nil, err
		case order < 0:
			from = middle + 1
		default:
			to = middle
		}
	}
	return 0, false, nil
}

func (x *packIndex) offset(i uint32) (int64, error) {
	count := int64(x.fanout[255])
	var number [8]byte
	if _, err := x.file.ReadAt(number[:4], int64(indexNames)+count*(nameBytes+4)+int64(i)*4); err != nil {
		return 0, err
	}
	near := binary.BigEndian.Uint32(number[:4])
	if near <= math.MaxInt32 {
		return int64(near), nil
	}
	if _, err := x.file.ReadAt(number[:], x.far+int64(near&math.MaxInt32)*8); err != nil {
		return 0, fmt.Errorf("%w: %w", errIndex, err)
	}
	return int64(binary.BigEndian.Uint64(number[:]) & math.MaxInt64), nil
}

// entry returns the object at a place of the index.
func (x *packIndex) entry(i uint32) (name plumbing.Hash, offset int64, err error) {
	if _, err = x.file.ReadAt(name[:], int64(indexNames)+int64(i)*nameBytes); err == nil {
		offset, err = x.offset(i)
	}
	return name, offset, err
}
