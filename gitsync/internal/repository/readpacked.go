package repository

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/format/packfile"
	"github.com/klauspost/compress/zlib"
)

// openPacked opens an object. If it is a delta, its base is unpacked within the limits of scratch, because a small file
// may be a delta of a huge one.
func (s *objectFolder) openPacked(p *storedPack, offset, limit int64) (stream, error) {
	chain, root, size, err := p.describe(offset)
	if err != nil {
		return stream{}, err
	}
	if size < 0 || size > limit {
		return stream{}, fmt.Errorf("%w: %d bytes of at most %d", ErrTooLarge, size, limit)
	}
	if len(chain) == 0 {
		whole, err := p.scanner.ReadObject()
		return stream{Reader: whole, kind: root.Type, size: size, close: func() { whole.Close() }}, err
	}
	content, err := s.resolve(p, chain, root)
	if err != nil {
		return stream{}, err
	}
	return stream{Reader: io.NewSectionReader(content.at, 0, size), kind: root.Type, size: size, close: content.release}, nil
}

// resolve applies a chain of deltas, from the last result on that is cached.
func (s *objectFolder) resolve(p *storedPack, chain []int64, root *packfile.ObjectHeader) (content *scratchFile, err error) {
	for i, offset := range append(chain, root.Offset) {
		content = s.bases.get(p, offset)
		if content != nil {
			chain = chain[:i]
			break
		}
	}
	if content == nil {
		content, err = s.unpackAt(p, root)
		s.bases.add(p, root.Offset, content)
	}
	for i := len(chain) - 1; i >= 0 && err == nil; i-- {
		content, err = s.applied(p, chain[i], content)
		s.bases.add(p, chain[i], content)
	}
	return content, err
}

// describe is like chain, and adds the object's size. Unless it is a delta, the scanner is then at its data.
func (p *storedPack) describe(offset int64) (chain []int64, root *packfile.ObjectHeader, size int64, err error) {
	chain, root, err = p.chain(offset)
	if err != nil {
		return nil, nil, 0, err
	}
	size = root.Length
	if len(chain) > 0 {
		size, err = p.resultSize(chain[0])
	}
	return chain, root, size, err
}

// chain follows a delta through its bases to a whole object. It returns the offsets of the deltas, the last one first,
// and that object.
func (p *storedPack) chain(offset int64) (differences []int64, root *packfile.ObjectHeader, err error) {
	for len(differences) <= maxDeltaDepth {
		header, err := p.scanner.SeekObjectHeader(offset)
		if err != nil {
			return nil, nil, err
		}
		if !header.Type.IsDelta() {
			return differences, header, nil
		}
		differences = append(differences, offset)
		offset = header.OffsetReference
		if header.Type == plumbing.REFDeltaObject {
			var ok bool
			offset, ok, err = p.index.find(header.Reference)
			if err != nil || !ok {
				return nil, nil, ErrNoBase
			}
		}
	}
	return nil, nil, errDeepened
}

// script opens the delta at an offset.
func (p *storedPack) script(offset int64) (io.ReadCloser, error) {
	if _, err := p.scanner.SeekObjectHeader(offset); err != nil {
		return nil, err
	}
	return p.scanner.ReadObject()
}

// resultSize returns the size that the result of a delta has, as the delta claims.
func (p *storedPack) resultSize(offset int64) (int64, error) {
	script, err := p.script(offset)
	if err != nil {
		return 0, err
	}
	defer func() { _ = script.Close() }()
	_, size, err := deltaSizes(bufio.NewReaderSize(script, 32))
	return size, err
}

func (s *objectFolder) unpackAt(p *storedPack, root *packfile.ObjectHeader) (*scratchFile, error) {
	if _, err := p.scanner.SeekObjectHeader(root.Offset); err != nil {
		return nil, err
	}
	content, err := s.scratch.reserve(root.Length)
	if err != nil {
		return nil, err
	}
	n, _, err := p.scanner.NextObject(content)
	if err == nil && n != root.Length {
		err = fmt.Errorf("an object of %d bytes instead of %d", n, root.Length)
	}
	if err != nil {
		content.release()
		return nil, err
	}
	return content, nil
}

// applied returns the content that a delta makes of its base, and frees the base.
func (s *objectFolder) applied(p *storedPack, offset int64, base *scratchFile) (*scratchFile, error) {
	defer base.release()
	script, err := p.script(offset)
	if err != nil {
		return nil, err
	}
	defer func() { _ = script.Close() }()
	change, err := newDelta(script, base, s.buffer)
	if err != nil {
		return nil, err
	}
	content, err := s.scratch.reserve(change.size)
	if err != nil {
		return nil, err
	}
	// There is no check here, because the process is killed when its time is over.
	if err := change.apply(content, func() error { return nil }); err != nil {
		content.release()
		return nil, err
	}
	return content, nil
}

// maxLooseHeader is more than "commit", a space and the longest size.
const maxLooseHeader = 32

// openLoose opens an object that is a file of its own.
func openLoose(name string, limit int64) (stream, error) {
	file, err := os.Open(name)
	if err != nil {
		return stream{}, err
	}
	s := stream{close: func() { _ = file.Close() }}
	if err = s.readLooseHeader(file); err == nil && s.size > limit {
		err = fmt.Errorf("%w: %d bytes of at most %d", ErrTooLarge, s.size, limit)
	}
	if err != nil {
		s.close()
	}
	return s, err
}

func (s *stream) readLooseHeader(file io.Reader) error {
	inflated, err := zlib.NewReader(bufio.NewReader(file))
	if err != nil {
		return err
	}
	content := bufio.NewReaderSize(inflated, maxLooseHeader)
	header, err := content.ReadSlice(0)
	if err != nil {
		return fmt.Errorf("it has no header: %w", err)
	}
	word, number, _ := strings.Cut(string(header[:len(header)-1]), " ")
	s.kind, err = plumbing.ParseObjectType(word)
	if err != nil {
		return err
	}
	s.size, err = strconv.ParseInt(number, 10, 64)
	if err != nil || s.size < 0 {
		return errors.New("its size is no number")
	}
	s.Reader = content
	return nil
}
