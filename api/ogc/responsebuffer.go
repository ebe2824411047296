package ogc

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/honua-io/honua-gitops/api/ogc/internal/spool"
	"github.com/honua-io/honua-gitops/internal/network/admission"
)

// responseBuffer collects a JSON response instead of sending it, so that an HTML page can be made from it.
type responseBuffer struct {
	header http.Header
	status int
	body   *spool.Buffer
	limit  int  // of the body, in bytes
	full   bool // the response was larger than limit
	failed bool // the spool had no room for the last part
}

func (h *Handler) newResponseBuffer(r *http.Request) *responseBuffer {
	return &responseBuffer{header: http.Header{}, limit: h.pageBytes, body: h.spool.NewBuffer(admission.Client(r.Context()))}
}

func (b *responseBuffer) Header() http.Header { return b.header }

func (b *responseBuffer) WriteHeader(status int) {
	if b.status == 0 {
		b.status = status
	}
}

func (b *responseBuffer) Write(part []byte) (int, error) {
	b.WriteHeader(http.StatusOK)
	if int(b.body.Len())+len(part) > b.limit {
		b.full = true
		return 0, fmt.Errorf("%w: a page is made of %d bytes at most", http.ErrContentLength, b.limit)
	}
	n, err := b.body.Write(part)
	b.failed = err != nil
	return n, err
}

// decode passes the document of a response to use, and empties the buffer. A decoded document is many times as large as
// its text, so few are decoded at once. If the response is no document, use gets nil and the status becomes an error.
func (h *Handler) decode(ctx context.Context, b *responseBuffer, use func(document map[string]any) error) error {
	defer b.body.Close()
	ctx, cancel := context.WithTimeout(ctx, admission.Timeout)
	defer cancel()
	release, err := h.slots.Acquire(ctx, "")
	if err != nil {
		return admission.ErrBusy
	}
	defer release()
	size := b.body.Len()
	if b.failed || h.decoded.Acquire(ctx, size) != nil {
		return admission.ErrBusy
	}
	defer h.decoded.Release(size)
	text := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	if _, err := b.body.WriteTo(text); err != nil {
		return err
	}
	var document map[string]any
	if err := json.Unmarshal(text.Bytes(), &document); err != nil && b.status < http.StatusMultipleChoices {
		b.status = http.StatusInternalServerError
	}
	return use(document)
}

// isForPage reports whether an HTML page is made from the response.
func (x *exchange) isForPage() bool {
	_, buffered := x.w.(*responseBuffer)
	return buffered
}
