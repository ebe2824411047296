package support

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
)

// File is one part of a support bundle.
type File struct {
	// Name is a path with forward slashes, such as "state/production.json".
	Name    string
	Content []byte
	// Err is the reason why the content is missing or incomplete.
	Err error
}

// maxFileBytes is the largest size of one file in a bundle.
const maxFileBytes = 4 << 20

// JSON returns a file with a value in JSON.
func JSON(name string, value any) File {
	var content bytes.Buffer
	encoder := json.NewEncoder(&content)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(value); err != nil {
		return File{Name: name, Err: err}
	}
	return Text(name, content.Bytes())
}

// Text returns a file with these bytes, cut off at maxFileBytes.
func Text(name string, content []byte) File {
	if len(content) > maxFileBytes {
		return File{Name: name, Content: content[:maxFileBytes], Err: fmt.Errorf("cut off: it has %d bytes, the first %d are here", len(content), maxFileBytes)}
	}
	return File{Name: name, Content: content}
}

// Tail returns the last lines of a file on disk, up to a number of bytes.
func Tail(name, path string, limit int64) File {
	source, err := os.Open(path)
	if err != nil {
		return File{Name: name, Err: err}
	}
	defer source.Close() //nolint:errcheck // it was only read
	info, err := source.Stat()
	if err != nil {
		return File{Name: name, Err: err}
	}
	if !info.Mode().IsRegular() {
		return File{Name: name, Err: fmt.Errorf("%s is not a regular file", path)}
	}
	return tail(name, source, info.Size(), limit)
}

func tail(name string, source io.ReadSeeker, size, limit int64) File {
	begin := max(0, size-limit)
	if _, err := source.Seek(begin, io.SeekStart); err != nil {
		return File{Name: name, Err: err}
	}
	content, err := io.ReadAll(io.LimitReader(source, limit))
	if begin > 0 {
		_, content, _ = bytes.Cut(content, []byte("\n")) // the first line has lost its beginning
	}
	return File{Name: name, Content: content, Err: err}
}

// TailOf is like Tail for a reader, such as standard input.
func TailOf(name string, source io.Reader, limit int) File {
	content := make([]byte, 0, limit)
	block := make([]byte, 64<<10)
	cut := false
	for {
		n, err := source.Read(block)
		content = append(content, block[:n]...)
		if beyond := len(content) - limit; beyond > 0 {
			content = append(content[:0], content[beyond:]...)
			cut = true
		}
		if err != nil {
			if cut {
				_, content, _ = bytes.Cut(content, []byte("\n"))
			}
			if errors.Is(err, io.EOF) {
				err = nil
			}
			return File{Name: name, Content: content, Err: err}
		}
	}
}
