package versioncodec

import (
	"encoding/binary"
	"fmt"
)

// minFile is the smallest size of an encoded file: a path of one byte and two lengths.
const minFile = 3

// Decode reads what Encode wrote, and nothing else: paths in order, lengths in
// their shortest form, no bytes after the last file. Otherwise the error is
// errMalformed. The contents are parts of encoded, which must not be changed
// while they are in use.
func Decode(encoded []byte) ([]File, error) {
	if len(encoded) < len(magic) || string(encoded[:len(magic)]) != magic {
		return nil, fmt.Errorf("%w: it does not begin as one of a known version", errMalformed)
	}
	r := reader{rest: encoded[len(magic):]}
	count, err := r.length()
	if err != nil {
		return nil, err
	}
	if count > uint64(len(r.rest))/minFile {
		return nil, fmt.Errorf("%w: %d files do not fit into %d bytes", errMalformed, count, len(r.rest))
	}
	files := make([]File, 0, count)
	for range count {
		f, err := r.file()
		if err != nil {
			return nil, err
		}
		if n := len(files); n > 0 && files[n-1].Path >= f.Path {
			return nil, fmt.Errorf("%w: %q is out of order", errMalformed, f.Path)
		}
		files = append(files, f)
	}
	if len(r.rest) > 0 {
		return nil, fmt.Errorf("%w: %d bytes follow the last file", errMalformed, len(r.rest))
	}
	return files, nil
}

// reader parses an encoding sequentially.
type reader struct{ rest []byte }

func (r *reader) file() (File, error) {
	path, err := r.bytes()
	if err != nil {
		return File{}, err
	}
	if err := checkPath(string(path)); err != nil {
		return File{}, fmt.Errorf("%w: %w", errMalformed, err)
	}
	content, err := r.bytes()
	if err != nil {
		return File{}, err
	}
	return File{Path: string(path), Content: content}, nil
}

func (r *reader) bytes() ([]byte, error) {
	n, err := r.length()
	if err != nil {
		return nil, err
	}
	if n > uint64(len(r.rest)) {
		return nil, fmt.Errorf("%w: it ends inside a file", errMalformed)
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b, nil
}

func (r *reader) length() (uint64, error) {
	n, size := binary.Uvarint(r.rest)
	// A last byte of zero adds nothing: the same number has a shorter form.
	if size <= 0 || (size > 1 && r.rest[size-1] == 0) {
		return 0, fmt.Errorf("%w: a length is not readable", errMalformed)
	}
	r.rest = r.rest[size:]
	return n, nil
}
