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

// transfer is the http.ResponseWriter through which a file is sent. It holds back errors, so that they can be answered as
// all others are.
type transfer struct {
	http.ResponseWriter

	status int
	// incomplete means that the client did not get the whole body.
	incomplete bool

	mu      sync.Mutex // orders the changes of the deadline
	aborted bool
}

func (t *transfer) refused() bool { return t.status >= http.StatusBadRequest }

func (t *transfer) WriteHeader(status int) {
	t.status = status
	if !t.refused() {
		t.ResponseWriter.WriteHeader(status)
	}
}

// Write discards the text of an error. Files arrive through ReadFrom.
func (t *transfer) Write(part []byte) (int, error) {
	if t.refused() {
		return len(part), nil
	}
	return t.ResponseWriter.Write(part)
}

// ReadFrom sends the body that io.CopyN passes to it.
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
		piece, err = io.CopyN(t.ResponseWriter, body.R, min(downloadPiece, body.N-sent)) // sendfile needs the bare file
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

// abort ends the transfer, also if it waits for a client that does not read. Any goroutine may call it.
func (t *transfer) abort() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.aborted = true
	t.setDeadline(time.Unix(1, 0))
}

func (t *transfer) setDeadline(deadline time.Time) {
	// This fails only where the server has no deadline that would have to be moved.
	_ = http.NewResponseController(t.ResponseWriter).SetWriteDeadline(deadline)
}
