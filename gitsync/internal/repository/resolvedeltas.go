package repository

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/format/packfile"
)

var (
	// ErrNoBase is wrapped where a pack holds a difference from an object that is not in it.
	ErrNoBase   = errors.New("a delta whose base is not in the pack")
	errDeepened = fmt.Errorf("a chain of more than %d deltas", maxDeltaDepth)
)

// deltaIndex says which deltas belong to which base. A delta names its base by an offset in the pack or by a hash.
type deltaIndex struct {
	byOffset []offsetOfBase
	byName   []nameOfBase
	// found is the number of deltas whose base was found.
	found int
}

type offsetOfBase struct {
	base  int64
	child uint32
}

type nameOfBase struct {
	base  plumbing.Hash
	child uint32
}

// add registers the delta that is object number child of the pack.
func (k *deltaIndex) add(child int, header *packfile.ObjectHeader) {
	if header.Type == plumbing.OFSDeltaObject {
		k.byOffset = append(k.byOffset, offsetOfBase{header.OffsetReference, uint32(child)})
	} else {
		k.byName = append(k.byName, nameOfBase{header.Reference, uint32(child)})
	}
}

func (k *deltaIndex) sort() {
	slices.SortStableFunc(k.byOffset, func(a, b offsetOfBase) int { return cmp.Compare(a.base, b.base) })
	slices.SortStableFunc(k.byName, func(a, b nameOfBase) int { return bytes.Compare(a.base[:], b.base[:]) })
}

// of returns the numbers of the deltas with this base.
func (k *deltaIndex) of(offset int64, name plumbing.Hash) (children []uint32) {
	at, _ := slices.BinarySearchFunc(k.byOffset, offset, func(p offsetOfBase, base int64) int { return cmp.Compare(p.base, base) })
	for ; at < len(k.byOffset) && k.byOffset[at].base == offset; at++ {
		children = append(children, k.byOffset[at].child)
	}
	at, _ = slices.BinarySearchFunc(k.byName, name, func(n nameOfBase, base plumbing.Hash) int { return bytes.Compare(n.base[:], base[:]) })
	for ; at < len(k.byName) && k.byName[at].base == name; at++ {
		children = append(children, k.byName[at].child)
	}
	return children
}

// mayBeBase reports whether an object whose hash is not known yet may be the base of a delta.
func (k *deltaIndex) mayBeBase(offset int64) bool {
	return len(k.byName) > 0 || len(k.of(offset, plumbing.ZeroHash)) > 0
}

// resolve finds the names of the objects that are stored as deltas. It begins with each whole object, applies the
// deltas to it, then the deltas of these results, and so on.
func (u *unpacker) resolve(scanner *packfile.Scanner) error {
	u.deltas.sort()
	u.countDescendants()
	for i := range u.objects {
		root := u.objects[i]
		if root.location.kind().IsDelta() {
			continue
		}
		children := u.deltas.of(root.location.offset(), root.name)
		if len(children) == 0 {
			continue
		}
		base, err := u.unpackWhole(scanner, root.location.offset())
		if err != nil {
			return err
		}
		err = u.descend(scanner, root.location.kind(), base, children, 1)
		base.release()
		if err != nil {
			return err
		}
	}
	if u.deltas.found < len(u.deltas.byOffset)+len(u.deltas.byName) {
		return ErrNoBase
	}
	return nil
}

// countDescendants counts the deltas that depend on each object by its offset. A base stands before these.
func (u *unpacker) countDescendants() {
	u.descendants = make([]uint32, len(u.objects))
	base := len(u.objects) - 1
	for _, delta := range slices.Backward(u.deltas.byOffset) {
		for base > 0 && u.objects[base].location.offset() > delta.base {
			base--
		}
		u.descendants[base] += 1 + u.descendants[delta.child]
	}
}

func (u *unpacker) unpackWhole(scanner *packfile.Scanner, offset int64) (*scratchFile, error) {
	header, err := scanner.SeekObjectHeader(offset)
	if err != nil {
		return nil, err
	}
	if err := u.spend(header.Length); err != nil {
		return nil, err
	}
	base, err := u.scratch.reserve(header.Length)
	if err != nil {
		return nil, err
	}
	if _, _, err := scanner.NextObject(base); err != nil {
		base.release()
		return nil, err
	}
	return base, nil
}

// descend resolves the deltas of base, and then the deltas of the results. The objects keep the kind of a delta, so
// that resolve skips them.
func (u *unpacker) descend(scanner *packfile.Scanner, kind plumbing.ObjectType, base *scratchFile, children []uint32, depth int) error {
	if depth > maxDeltaDepth {
		return errDeepened
	}
	// The largest family comes last, when its base is freed. So few versions of a large file are unpacked at once.
	slices.SortStableFunc(children, func(a, b uint32) int { return cmp.Compare(u.descendants[a], u.descendants[b]) })
	for i, child := range children {
		if err := u.check(); err != nil {
			return err
		}
		object := &u.objects[child]
		if object.name != plumbing.ZeroHash {
			continue // its base is in the pack twice
		}
		offset := object.location.offset()
		name, content, err := u.apply(scanner, kind, base, offset, u.deltas.mayBeBase(offset))
		if err != nil {
			return err
		}
		if i == len(children)-1 {
			base.release()
		}
		object.name = name
		u.deltas.found++
		if next := u.deltas.of(offset, name); len(next) > 0 {
			err = u.descend(scanner, kind, content, next, depth+1)
		}
		content.release()
		if err != nil {
			return err
		}
	}
	return nil
}

// apply applies a delta to its base and computes the name of the result. It keeps the content only if the result may be
// a base itself.
func (u *unpacker) apply(scanner *packfile.Scanner, kind plumbing.ObjectType, base *scratchFile, offset int64, keep bool) (name plumbing.Hash, content *scratchFile, err error) {
	if _, err = scanner.SeekObjectHeader(offset); err != nil {
		return name, nil, err
	}
	script, err := scanner.ReadObject()
	if err != nil {
		return name, nil, err
	}
	defer func() { _ = script.Close() }()
	p, err := newDelta(script, base, u.buffer)
	if err != nil {
		return name, nil, err
	}
	hasher := u.newHasher(kind, p.size)
	to := io.Writer(hasher)
	if keep {
		content, err = u.scratch.reserve(p.size)
		if err != nil {
			return name, nil, err
		}
		to = io.MultiWriter(hasher, content)
	}
	if err = p.apply(to, u.check); err != nil {
		content.release()
		return name, nil, err
	}
	return hasher.Sum(), content, nil
}
