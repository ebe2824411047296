package gitsync

import (
	"bytes"
	"context"
	"io"
	"maps"
	"slices"
	"strings"

	"golang.org/x/text/transform"
)

// pathsPerCommand keeps a command line below the 32,767 characters that Windows allows.
const pathsPerCommand = 30_000 / maxPathBytes

// findConverted records which of these files git stores with LF although they have CRLF on disk.
func (w *workTree) findConverted(ctx context.Context, paths []string) {
	if w.git == "" {
		return
	}
	counts := map[string]int64{}
	for _, name := range paths {
		if n := w.countCRLF(name); n > 0 {
			counts[name] = n
		}
	}
	if len(counts) == 0 {
		return
	}
	if w.autocrlf == nil {
		setting, _ := w.git.run(ctx, "", "config", "--type=bool-or-str", "core.autocrlf") // it fails if that is not set
		w.autocrlf = new(slices.Contains([]string{"true", "input"}, strings.TrimSpace(setting)))
	}
	for some := range slices.Chunk(slices.Sorted(maps.Keys(counts)), pathsPerCommand) {
		out, err := w.git.run(ctx, "", append([]string{"ls-files", "-z", "--eol", "--cached", "--others", "--"}, some...)...)
		if err != nil {
			return // without git, files count as they are
		}
		for record := range strings.SplitSeq(out, "\x00") {
			info, name, _ := strings.Cut(record, "\t")
			if convertsToLF(strings.Fields(info), *w.autocrlf) {
				w.converted[name] = counts[name]
			}
		}
	}
}

// convertsToLF applies the rules of gitattributes(5) to the columns of git ls-files --eol: the line endings in the index
// and on disk, and the attributes.
func convertsToLF(columns []string, autocrlf bool) bool {
	if len(columns) < 3 {
		return false
	}
	index := columns[0]
	disk := columns[1]
	attribute := columns[2]
	if attribute == "attr/text" {
		return true
	}
	automatic := attribute == "attr/text=auto" || (attribute == "attr/" && autocrlf)
	committedWithCRLF := index == "i/crlf" || index == "i/mixed"
	return automatic && disk != "w/-text" && !committedWithCRLF
}

// countCRLF returns the number of CRLF line endings in a file, or 0 if it cannot be read.
func (w *workTree) countCRLF(name string) int64 {
	content, size, err := w.disk.open(w.onDisk(entry{path: name}), w.maxBytes)
	if err != nil {
		return 0 // reading it reports the error
	}
	converted := newLFReader(content)
	defer converted.Close()
	left, err := io.Copy(io.Discard, converted)
	if err != nil {
		return 0
	}
	return size - left
}

// newLFReader replaces CRLF with LF.
func newLFReader(content io.ReadCloser) io.ReadCloser {
	return struct {
		io.Reader
		io.Closer
	}{transform.NewReader(content, crlfToLF{}), content}
}

type crlfToLF struct{ transform.NopResetter }

// Transform implements transform.Transformer.
func (crlfToLF) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	if !atEOF && bytes.HasSuffix(src, []byte("\r")) { // the next byte decides
		src = src[:len(src)-1]
		err = transform.ErrShortSrc
	}
	for read < len(src) {
		if bytes.HasPrefix(src[read:], []byte("\r\n")) {
			read++
		}
		line, _, _ := bytes.Cut(src[read:], []byte("\r\n"))
		n := copy(dst[written:], line)
		written += n
		read += n
		if n < len(line) {
			return written, read, transform.ErrShortDst
		}
	}
	return written, read, err
}
