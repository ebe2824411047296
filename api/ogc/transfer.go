package ogc

import (
	"errors"
	"io"
	"net/http"
	"sync"
	"time"
)

// A file is sent piece by piece. Each piece has its own time limit, because a whole file can take longer than the server
// allows for a response.
const (
	downloadPiece     = 1 << 20
	downloadPieceTime = 2 * time.Minute
)

var errAborted = errors.New("the transfer was aborted")

// transfer is the http.ResponseWriter through which a file is sent. It suppresses the error responses of http.ServeContent, so
// that the caller can send them in the API's usual problem format.
type transfer struct {
	http.ResponseWriter

	status int
	// incomplete means that the client did not get the whole body.
	incomplete bool

	mu      sync.Mutex // serializes changes of the write deadline
	aborted bool
}

func (t *transfer) refused() bool { return t.status >= http.StatusBadRequest }

func (t *transfer) WriteHeader(status int) {
	t.status = status
	if !t.refused() {
		t.ResponseWriter.WriteHeader(status)
	}
}

// Write discards the body of an error response, and passes any other data on. A file's content normally goes through
// ReadFrom, not Write.
func (t *transfer) Write(part []byte) (int, error) {
	if t.refused() {
		return len(part), nil
	}
	return t.ResponseWriter.Write(part)
}

var _ io.ReaderFrom = (*transfer)(nil)

// ReadFrom sends a file in pieces, and extends the write deadline before each piece. It expects the *io.LimitedReader
// that io.CopyN passes, and copies any other source in one go.
func (t *transfer) ReadFrom(source io.Reader) (sent int64, err error) {
	body, isLimited := source.(*io.LimitedReader)
	if !isLimited {
		return io.Copy(t.ResponseWriter, source)
	}
	for sent < body.N && err == nil {
		if err = t.extendDeadline(); err != nil {
			break
		}
		var piece int64
		piece, err = io.CopyN(t.ResponseWriter, body.R, min(downloadPiece, body.N-sent)) // sendfile works only on the unwrapped file
		sent += piece
	}
	t.incomplete = err != nil
	return sent, err
}

func (t *transfer) extendDeadline() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.aborted {
		return errAborted
	}
	t.setDeadline(time.Now().Add(downloadPieceTime))
	return nil
}

// abort ends the transfer, even if it is blocked on a client that has stopped reading. Any goroutine may call it.
func (t *transfer) abort() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.aborted = true
	t.setDeadline(time.Unix(1, 0))
}

func (t *transfer) setDeadline(deadline time.Time) {
	// This fails only if the ResponseWriter does not support deadlines. The response then has no deadline to change, so
	// the error is ignored.
	_ = http.NewResponseController(t.ResponseWriter).SetWriteDeadline(deadline)
}
