package csvfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
)

const (
	maxRowBytes = 32 << 20
	maxCells    = 1 << 14 // a spreadsheet may write all its columns, although they are empty
)

// scanner splits text into rows. Unlike encoding/csv it limits their size, takes a lone CR as the end of a line, and accepts
// the quote in 5" pipe without also accepting one that is never closed, which would swallow the rest of the file.
type scanner struct {
	from      io.Reader
	delimiter byte
	ends      [256]bool // the bytes that end a cell

	buffer, rest []byte // rest is the part of buffer that is not split yet
	eof          bool
	unescaped    []byte
	linesDone    int

	cells [][]byte // of the current row; valid until the next call of Scan
	line  int      // on which it begins
	err   error
}

func newScanner(from io.Reader, delimiter byte, bufferSize int) *scanner {
	s := &scanner{from: from, delimiter: delimiter, buffer: make([]byte, bufferSize)}
	s.ends[delimiter] = true
	s.ends['\r'] = true
	s.ends['\n'] = true
	return s
}

func (s *scanner) Row() Row { return Row{Cells: s.cells, Line: s.line} }

func (s *scanner) Err() error { return s.err }

// Scan goes to the next row that has a value. It returns false at the end, or after an error.
func (s *scanner) Scan() bool {
	for s.err == nil && (len(s.rest) > 0 || !s.eof) {
		s.line = s.linesDone + 1
		if !s.split() {
			s.fill()
		} else if width(s.cells) > 0 {
			return true
		}
	}
	return false
}

// width returns the number of cells without the blank ones at the end. DOS ends files with Ctrl-Z.
func width(cells [][]byte) int {
	n := len(cells)
	for n > 0 && (len(bytes.TrimSpace(cells[n-1])) == 0 || string(cells[n-1]) == "\x1a") {
		n--
	}
	return n
}

func (s *scanner) fill() {
	switch {
	case s.err != nil:
		return
	case len(s.rest) >= maxRowBytes:
		s.err = fmt.Errorf("line %d: the row is longer than %d MiB; is a quote not closed?", s.line, maxRowBytes>>20)
		return
	case len(s.rest) == len(s.buffer):
		s.buffer = make([]byte, min(2*len(s.buffer), maxRowBytes))
	}
	kept := copy(s.buffer, s.rest)
	n, err := io.ReadFull(s.from, s.buffer[kept:])
	s.rest = s.buffer[:kept+n]
	s.eof = errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
	if !s.eof {
		s.err = err
	}
}

// split takes one row from the buffer. It returns false if it needs more text, or after an error.
func (s *scanner) split() bool {
	s.cells = s.cells[:0]
	s.unescaped = s.unescaped[:0]
	text := s.rest
	lines := 1
	for len(s.cells) < maxCells {
		end := s.blanks(text)
		if end < len(text) && text[end] == '"' {
			value, n := s.quoted(text[end:], s.linesDone+lines)
			if n == 0 {
				return false
			}
			s.cells = append(s.cells, value)
			end += n
			lines += bytes.Count(value, []byte{'\n'})
		} else {
			end = s.plain(text)
			s.cells = append(s.cells, text[:end])
		}
		text = text[end:]
		switch {
		case len(text) < 2 && !s.eof: // a CR may be followed by an LF
			return false
		case len(text) > 0 && text[0] == s.delimiter:
			text = text[1:]
			continue
		case len(text) > 1 && text[0] == '\r' && text[1] == '\n':
			text = text[1:]
		}
		s.rest = text[min(1, len(text)):]
		s.linesDone += lines
		return true
	}
	s.err = fmt.Errorf("line %d has more than %d cells", s.line, maxCells)
	return false
}

func (s *scanner) blanks(text []byte) int {
	n := 0
	for n < len(text) && text[n] == ' ' && s.delimiter != ' ' {
		n++
	}
	return n
}

// plain returns the length of a cell in which quotes mean nothing.
func (s *scanner) plain(text []byte) int {
	for i, c := range text {
		if s.ends[c] {
			return i
		}
	}
	return len(text)
}

// quoted reads a cell that begins with a quote. Its length is 0 if more text is needed, or after an error.
func (s *scanner) quoted(text []byte, line int) (value []byte, length int) {
	end := 1
	escaped := false
	for {
		n := bytes.IndexByte(text[end:], '"')
		if n < 0 {
			if s.eof {
				s.err = fmt.Errorf("line %d: a quote is never closed; is the file cut off?", line)
			}
			return nil, 0
		}
		end += n + 1
		if end == len(text) || text[end] != '"' {
			break
		}
		end++
		escaped = true
	}
	value = text[1 : end-1]
	length = end + s.blanks(text[end:])
	if length < len(text) && !s.ends[text[length]] {
		length = s.plain(text)
		if length >= end { // like "The Rock" Cafe
			return text[:length], length
		}
		s.err = fmt.Errorf(`line %d: a quote is not closed at the end of its cell; within quotes, write a quote as ""`, line)
		return nil, 0
	}
	if escaped || bytes.IndexByte(value, '\r') >= 0 {
		value = s.unescape(value)
	}
	return value, length
}

// unescape makes one quote of two, and LF of every line break.
func (s *scanner) unescape(value []byte) []byte {
	begin := len(s.unescaped)
	for i := 0; i < len(value); i++ {
		c := value[i]
		isCRLF := c == '\r' && i+1 < len(value) && value[i+1] == '\n'
		if c == '"' || isCRLF {
			i++
		}
		if c == '\r' {
			c = '\n'
		}
		s.unescaped = append(s.unescaped, c)
	}
	return s.unescaped[begin:]
}
