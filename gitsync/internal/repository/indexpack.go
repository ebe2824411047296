package repository

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha1" //nolint:gosec // the format has it
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/format/packfile"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

const (
	// objectMemory is the memory that indexing needs per object, in bytes, including the runtime's overhead.
	objectMemory = 80
	// unpackedForEach is a per-object allowance on top of PackLimits.Unpacked, because a long history has every version of
	// a large tree.
	unpackedForEach = 64 << 10
	// reservedType is a kind of object that does not exist yet.
	reservedType = plumbing.ObjectType(5)
	// maxDeltaDepth is git's own limit of a chain of deltas.
	maxDeltaDepth = 4095
)

// unpacker is a pack that is being indexed. The library would need memory for each whole object. Here objects are
// hashed while they are unpacked, so that an object that is small in the pack and huge afterwards only takes time.
// Bases of deltas are kept in memory or in a file, within limits.
type unpacker struct {
	// check ends the work with an error when its time is over.
	check func() error
	// objects are all objects of the pack, in its order. Those that are stored as a delta have no name until the delta
	// is applied.
	objects []packedObject
	deltas  deltaIndex
	// descendants has the number of deltas that depend on each object.
	descendants []uint32
	// left is the number of bytes that may still be unpacked.
	left    int64
	scratch scratch
	buffer  []byte
}

// packedObject is an object of a pack. There are millions of them at once.
type packedObject struct {
	name     plumbing.Hash
	crc      uint32
	location kindAndOffset
}

// kindAndOffset is a kind of object in the highest byte and an offset in the others.
type kindAndOffset uint64

func packKindAndOffset(kind plumbing.ObjectType, offset int64) kindAndOffset {
	return kindAndOffset(kind)<<56 | kindAndOffset(offset)
}

func (p kindAndOffset) kind() plumbing.ObjectType { return plumbing.ObjectType(p >> 56) }
func (p kindAndOffset) offset() int64             { return int64(p & (1<<56 - 1)) }

// indexPack reads a whole pack from stream, and returns its objects and its checksum. file already has what was read
// from stream.
func indexPack(ctx context.Context, stream io.Reader, file *os.File, limits PackLimits) ([]packedObject, plumbing.Hash, error) {
	u := &unpacker{check: ctx.Err, scratch: scratch{dir: filepath.Dir(file.Name()), progress: limits.Progress}, buffer: make([]byte, 32<<10)}
	scanner := packfile.NewScanner(struct{ io.Reader }{stream}) // hides Seek, because the pack is still arriving
	_, count, err := scanner.Header()
	if err != nil {
		return nil, plumbing.ZeroHash, err
	}
	if limit := limits.Memory / objectMemory; int64(count) > limit {
		return nil, plumbing.ZeroHash, fmt.Errorf("%w: the history has %d objects, and there is memory for %d; raise GitOps.Limits.FetchMemoryBytes",
			failure.ErrTransferSize, count, limit)
	}
	u.left = limits.Unpacked + int64(count)*unpackedForEach
	u.objects = make([]packedObject, 0, count) // if the number is wrong, memory that is not written to costs nothing
	for range count {
		if err := u.next(scanner); err != nil {
			return nil, plumbing.ZeroHash, err
		}
	}
	checksum, err := scanner.Checksum()
	if err != nil {
		return nil, plumbing.ZeroHash, err
	}
	if err := endsWith(file, checksum); err != nil {
		return nil, plumbing.ZeroHash, err
	}
	return u.objects, checksum, u.resolve(packfile.NewScanner(file))
}

// next reads the next object as it arrives. Deltas are applied after the whole pack has arrived.
func (u *unpacker) next(scanner *packfile.Scanner) error {
	if err := u.check(); err != nil {
		return err
	}
	header, err := scanner.NextObjectHeader()
	if err != nil {
		return err
	}
	if err := u.spend(header.Length); err != nil {
		return err
	}
	if !header.Type.Valid() || header.Type == reservedType {
		return fmt.Errorf("an object of kind %d", header.Type)
	}
	if header.Type.IsDelta() {
		return u.difference(scanner, header)
	}
	hasher := u.newHasher(header.Type, header.Length)
	crc, err := readObject(scanner, header, hasher)
	if err != nil {
		return err
	}
	u.objects = append(u.objects, packedObject{hasher.Sum(), crc, packKindAndOffset(header.Type, header.Offset)})
	return nil
}

// difference reads a delta as it arrives. It counts the claimed size of the result already now, before the delta is
// applied.
func (u *unpacker) difference(scanner *packfile.Scanner, header *packfile.ObjectHeader) error {
	start := beginning{progress: u.scratch.progress}
	crc, err := readObject(scanner, header, &start)
	if err != nil {
		return err
	}
	_, size, err := deltaSizes(bufio.NewReader(bytes.NewReader(start.bytes)))
	if err != nil {
		return err
	}
	u.deltas.add(len(u.objects), header)
	u.objects = append(u.objects, packedObject{crc: crc, location: packKindAndOffset(header.Type, header.Offset)})
	return u.spend(size)
}

func readObject(scanner *packfile.Scanner, header *packfile.ObjectHeader, to io.Writer) (crc uint32, err error) {
	written, crc, err := scanner.NextObject(to)
	if err == nil && written != header.Length {
		err = fmt.Errorf("an object of %d bytes instead of %d", written, header.Length)
	}
	return crc, err
}

// beginning keeps the first written bytes, in which the two sizes of a delta are.
type beginning struct {
	bytes    []byte
	progress Progress
}

func (b *beginning) Write(p []byte) (int, error) {
	b.progress.add(len(p))
	b.bytes = append(b.bytes, p[:min(len(p), 32-len(b.bytes))]...)
	return len(p), nil
}

// spend counts bytes before they are unpacked, and fails if there are too many.
func (u *unpacker) spend(bytes int64) error {
	if bytes > u.left {
		return fmt.Errorf("%w: the pack unpacks to more than GitOps.Limits.MaxHistoryBytes", failure.ErrTransferSize)
	}
	u.left -= bytes
	return nil
}

// endsWith refuses data after the end of a pack, because other programs would not accept the file.
func endsWith(file *os.File, checksum plumbing.Hash) error {
	end, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	var last plumbing.Hash
	if _, err := file.ReadAt(last[:], end-int64(len(last))); err != nil {
		return err
	}
	if last != checksum {
		return errors.New("there is something behind its end")
	}
	return nil
}

// objectHasher computes the name of an object. It does not look for collisions of SHA-1, which would take most of the time of
// a long history: an object that is used is hashed again when it is read, with that check.
type objectHasher struct {
	hash     hash.Hash
	progress Progress
}

func (u *unpacker) newHasher(kind plumbing.ObjectType, size int64) objectHasher {
	n := objectHasher{hash: sha1.New(), progress: u.scratch.progress} //nolint:gosec // the format has it
	fmt.Fprintf(n.hash, "%s %d\x00", kind, size)
	return n
}

func (n objectHasher) Write(p []byte) (int, error) {
	n.progress.add(len(p))
	return n.hash.Write(p)
}

func (n objectHasher) Sum() plumbing.Hash { return plumbing.Hash(n.hash.Sum(nil)) }
