package shapefile

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

const (
	headerSize = 100
	fileCode   = 9994
	// maxInMemory limits one shape, and a packed .shp whose shapes are not in order.
	maxInMemory = 64 << 20
)

// shapes reads the records of a .shp. It follows the .shx if there is one, because editors append a shape that has grown, and
// leave the old one where it was.
type shapes struct {
	part    part
	source  reader.Source
	bound   orb.Bound
	content *bufio.Reader
	index   *bufio.Reader // nil without a .shx
	offset  int64         // of content
	unread  int64         // bytes that no record has used; an index cannot repeat a shape without end
	number  int
	entry   [8]byte
	record  []byte
}

func openShapes(p parts, source reader.Source) (*shapes, error) {
	content, header, err := openWithHeader(p, ".shp")
	if err != nil {
		return nil, err
	}
	if binary.LittleEndian.Uint32(header[32:]) == multiPatch {
		return nil, errors.New("it has solids (MultiPatch); convert it with " + source.Command("-nlt", "MULTIPOLYGONZ"))
	}
	s := &shapes{part: p[".shp"], source: source, content: content, offset: headerSize, bound: orb.Bound{Min: pointAt(header[36:], 0), Max: pointAt(header[36:], 1)}}
	s.unread = s.part.size - headerSize
	if _, found := p[".shx"]; found {
		s.index, _, err = openWithHeader(p, ".shx")
	} else if byteCount(header[24:]) > s.part.size {
		err = corruptPartError(".shp", io.EOF)
	}
	return s, err
}

func openWithHeader(p parts, ending string) (*bufio.Reader, []byte, error) {
	header := make([]byte, headerSize)
	content, err := p[ending].open()
	if err == nil {
		_, err = io.ReadFull(content, header)
	}
	if err != nil {
		return nil, nil, corruptPartError(ending, err)
	}
	if binary.BigEndian.Uint32(header) != fileCode {
		return nil, nil, fmt.Errorf("the %s does not begin like that of a Shapefile", ending)
	}
	return content, header, nil
}

// byteCount reads a length or an offset, which the format counts in words of 16 bits.
func byteCount(b []byte) int64 { return 2 * int64(binary.BigEndian.Uint32(b)) }

// next returns the next shape, which is valid until the next call, or io.EOF.
func (s *shapes) next() ([]byte, error) {
	s.number++
	if s.index == nil && s.offset == s.part.size {
		return nil, s.end()
	}
	if s.index != nil {
		_, err := io.ReadFull(s.index, s.entry[:])
		switch {
		case errors.Is(err, io.EOF):
			return nil, s.end()
		case err != nil:
			return nil, corruptPartError(".shx", err)
		}
		if err := s.seek(byteCount(s.entry[:])); err != nil {
			return nil, corruptPartError(".shp", err)
		}
	}
	indexed := byteCount(s.entry[4:])
	if _, err := io.ReadFull(s.content, s.entry[:]); err != nil {
		return nil, corruptPartError(".shp", err)
	}
	size := byteCount(s.entry[4:])
	s.offset = s.offset + 8 + size
	s.unread = s.unread - 8 - size
	switch {
	case s.index != nil && indexed != size && indexed != size+8, s.unread < 0 && s.offset <= s.part.size: // some programs count the header too
		return nil, fmt.Errorf("shape %d is not where the .shx says; commit all files of one export, or if they are, convert them with %s", s.number, s.source.Command())
	case size > maxInMemory:
		return nil, fmt.Errorf("shape %d is larger than %d MiB", s.number, maxInMemory>>20)
	}
	for s.record = s.record[:0]; len(s.record) < int(size); {
		have := len(s.record)
		more := min(int(size)-have, max(have, 64<<10))
		s.record = slices.Grow(s.record, more)[:have+more]
		if _, err := io.ReadFull(s.content, s.record[have:]); err != nil {
			return nil, corruptPartError(".shp", err)
		}
	}
	return s.record, nil
}

func (s *shapes) end() error {
	if err := drain(".shp", s.content); err != nil {
		return err
	}
	return io.EOF
}

func (s *shapes) seek(offset int64) error {
	ahead := offset - s.offset
	s.offset = offset
	if offset > s.part.size {
		return io.EOF
	}
	if ahead >= 0 && (s.part.loose == nil || ahead <= int64(s.content.Buffered())) {
		_, err := s.content.Discard(int(ahead))
		return err
	}
	if s.part.loose == nil {
		if s.part.size > maxInMemory {
			return fmt.Errorf("its shapes are out of order, which in an archive works up to %d MiB; commit the files that are in it", maxInMemory>>20)
		}
		content, err := s.part.open()
		if err != nil {
			return err
		}
		whole, err := io.ReadAll(content)
		if err != nil {
			return err
		}
		s.part.loose = bytes.NewReader(whole)
	}
	s.content.Reset(io.NewSectionReader(s.part.loose, offset, s.part.size-offset))
	return nil
}
