package repository

import (
	"bufio"
	"errors"
	"fmt"
	"io"
)

var errDelta = errors.New("a malformed delta")

// delta is a difference that is being applied to its base, as gitformat-pack(5) describes it. It does not keep the
// result in memory.
type delta struct {
	script *bufio.Reader
	base   *scratchFile
	// size is the size of the result, as the delta claims it.
	size   int64
	buffer []byte
}

func newDelta(script io.Reader, base *scratchFile, buffer []byte) (*delta, error) {
	d := &delta{script: bufio.NewReader(script), base: base, buffer: buffer}
	from, to, err := deltaSizes(d.script)
	if err != nil {
		return nil, err
	}
	if from != base.size {
		return nil, fmt.Errorf("%w: it is for a base of %d bytes, which has %d", errDelta, from, base.size)
	}
	d.size = to
	return d, nil
}

// deltaSizes reads the two sizes at the beginning of a delta: that of its base, and that of the result.
func deltaSizes(script *bufio.Reader) (from, to int64, err error) {
	from, err = deltaSize(script)
	if err == nil {
		to, err = deltaSize(script)
	}
	return from, to, err
}

// deltaSize reads a size: seven bits in each byte, the lowest first.
func deltaSize(script *bufio.Reader) (int64, error) {
	var n int64
	for shift := 0; shift < 63; shift += 7 {
		b, err := script.ReadByte()
		if err != nil {
			return 0, fmt.Errorf("%w: %w", errDelta, err)
		}
		n |= int64(b&0x7f) << shift
		if b < 0x80 {
			return n, nil
		}
	}
	return 0, fmt.Errorf("%w: a size without end", errDelta)
}

// apply writes the result. It fails if the result does not have the size that the delta claims. It calls check before
// each part, and ends if that returns an error.
func (d *delta) apply(to io.Writer, check func() error) error {
	left := d.size
	for {
		op, err := d.script.ReadByte()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		var part io.Reader
		var length int64
		switch {
		case op == 0:
			return fmt.Errorf("%w: a reserved instruction", errDelta)
		case op < 0x80:
			part = d.script
			length = int64(op)
		default:
			var offset int64
			offset, length, err = d.copyRange(op)
			if err != nil {
				return err
			}
			part = io.NewSectionReader(d.base.at, offset, length)
		}
		if length > left {
			return fmt.Errorf("%w: more comes out than it claims", errDelta)
		}
		if err := check(); err != nil {
			return err
		}
		if err := d.pass(to, part, length); err != nil {
			return err
		}
		left -= length
	}
	if left > 0 {
		return fmt.Errorf("%w: less comes out than it claims", errDelta)
	}
	return nil
}

// copyRange reads which part of the base is copied: the bits of the instruction say which bytes follow.
func (d *delta) copyRange(op byte) (offset, length int64, err error) {
	for bit := range 7 {
		if op&(1<<bit) == 0 {
			continue
		}
		b, err := d.script.ReadByte()
		if err != nil {
			return 0, 0, fmt.Errorf("%w: %w", errDelta, err)
		}
		if bit < 4 {
			offset |= int64(b) << (8 * bit)
		} else {
			length |= int64(b) << (8 * (bit - 4))
		}
	}
	if length == 0 {
		length = 0x10000
	}
	if offset > d.base.size-length {
		return 0, 0, fmt.Errorf("%w: it copies from beyond the end of its base", errDelta)
	}
	return offset, length, nil
}

func (d *delta) pass(to io.Writer, part io.Reader, length int64) error {
	n, err := io.CopyBuffer(to, io.LimitReader(part, length), d.buffer)
	if err == nil && n < length {
		err = fmt.Errorf("%w: it ends too early", errDelta)
	}
	return err
}
