package protocol

import (
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

// boundedReader fails with ErrTransferSize instead of reading on for ever.
type boundedReader struct {
	from io.Reader
	left int64
}

func (b *boundedReader) Read(p []byte) (int, error) {
	if b.left <= 0 {
		// A stream that ends exactly at the limit is fine.
		var probe [1]byte
		n, err := b.from.Read(probe[:])
		if n > 0 {
			return 0, fmt.Errorf("%w: the limit is reached", failure.ErrTransferSize)
		}
		return 0, err
	}
	if int64(len(p)) > b.left {
		p = p[:b.left]
	}
	n, err := b.from.Read(p)
	b.left -= int64(n)
	return n, err
}

const limitedBufferBytes = 2048

// limitedBuffer keeps the first bytes that a peer or child says about itself. It is safe for
// concurrent use.
type limitedBuffer struct {
	mu   sync.Mutex
	text []byte
}

// Write implements io.Writer; it never fails and drops what is over the bound.
func (t *limitedBuffer) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	room := min(len(p), limitedBufferBytes-len(t.text))
	t.text = append(t.text, p[:room]...)
	return len(p), nil
}

// String returns what was kept, without surrounding space.
func (t *limitedBuffer) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return strings.TrimSpace(string(t.text))
}
