package gitserver

import (
	"compress/zlib"
	"io"
	"sync"
)

// compressors are reused, because each new one takes about a megabyte of memory, however little it compresses.
var compressors = sync.Pool{New: func() any { return zlib.NewWriter(io.Discard) }}

// deflate compresses what it reads from content, as Git stores objects.
func deflate(to io.Writer, content io.Reader) error {
	w, _ := compressors.Get().(*zlib.Writer)
	defer compressors.Put(w)
	w.Reset(to)
	if _, err := io.Copy(w, content); err != nil {
		return err
	}
	return w.Close()
}
