package ogc

import (
	"errors"
	"io"
	"net/http"
	"strconv"

	"github.com/klauspost/compress/gzip"

	"github.com/honua-io/honua-gitops/api/ogc/internal/spool"
	"github.com/honua-io/honua-gitops/internal/network/admission"
)

// streamBytes is the size up to which a response needs no spool.
const streamBytes = 32 << 10

// stream collects a response, compressed if asked for, and sends it when it is complete. So a failure gets a proper
// status, and the data source never waits for the client. Only a response that the spool has no room for is sent while
// it is made.
type stream struct {
	x       *exchange
	buffer  []byte
	tail    []byte        // buffer for the members that follow the features
	zipper  *gzip.Writer  // nil: not compressed
	spooled *spool.Buffer // nil while all is in buffer
	zip     bool
	// precompressed means that the bytes are gzip when they are written.
	precompressed bool
	// started means that the status is sent, and unspooled that this happened before the response was complete.
	started, unspooled bool
}

func (h *Handler) newStream(x *exchange) *stream {
	s, ok := h.buffers.Get().(*stream)
	if !ok {
		s = &stream{buffer: make([]byte, 0, streamBytes)}
	}
	s.x = x
	s.zip = acceptsGzip(x.r) && x.r.Method != http.MethodHead
	return s
}

// freeStream returns the buffers to their pools.
func (h *Handler) freeStream(s *stream) {
	s.freeZipper()
	if s.spooled != nil {
		s.spooled.Close()
	}
	if s.unspooled {
		h.unspooled.Release(1)
	}
	*s = stream{buffer: s.buffer[:0], tail: s.tail}
	h.buffers.Put(s)
}

func (s *stream) freeZipper() {
	if s.zipper != nil {
		s.x.h.zippers.Put(s.zipper)
		s.zipper = nil
	}
}

// sendBody answers with a body that is in memory.
func (x *exchange) sendBody(body []byte) { x.sendPrecompressed(body, nil) }

// sendPrecompressed is sendBody for a body whose gzip form may exist already.
func (x *exchange) sendPrecompressed(body, compressed []byte) {
	s := x.h.newStream(x)
	defer x.h.freeStream(s)
	if s.zip && compressed != nil {
		s.zip = false
		s.precompressed = true
		body = compressed
	}
	err := s.send(body)
	x.aborted = err != nil && s.started
	if !s.started {
		x.busy()
	}
}

// send sends a whole response. A cached tile is not copied to the spool if the spool's memory quota has room for it.
func (s *stream) send(body []byte) error {
	client := admission.Client(s.x.r.Context())
	memory := s.x.h.spool.Memory
	if s.precompressed && len(body) > streamBytes && memory.Take(client, int64(len(body))) {
		defer memory.Return(client, int64(len(body)))
		return s.sendAsIs(body)
	}
	if err := s.write(body); err != nil {
		return err
	}
	return s.finish()
}

func (s *stream) sendAsIs(body []byte) error {
	s.x.w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	s.x.releaseSlot()
	s.start()
	_, err := s.x.w.Write(body)
	return err
}

func (s *stream) write(part []byte) error {
	if len(s.buffer)+len(part) > cap(s.buffer) {
		if err := s.flush(); err != nil {
			return err
		}
		if len(part) > cap(s.buffer) {
			return s.pass(part)
		}
	}
	s.buffer = append(s.buffer, part...)
	return nil
}

// finish frees the request's slot and sends the response.
func (s *stream) finish() error {
	if s.spooled == nil && (!s.zip || len(s.buffer) < minGzipBytes) {
		s.zip = false
		return s.sendAsIs(s.buffer)
	}
	err := s.flush()
	if err == nil && s.zipper != nil {
		err = s.zipper.Close()
	}
	s.freeZipper()
	s.x.releaseSlot()
	if err != nil || s.started {
		return err
	}
	// Without a length, net/http would send chunks, with twice as many system calls.
	s.x.w.Header().Set("Content-Length", strconv.FormatInt(s.spooled.Len(), 10))
	return s.sendSpooled()
}

func (s *stream) flush() error {
	err := s.pass(s.buffer)
	s.buffer = s.buffer[:0]
	return err
}

func (s *stream) pass(part []byte) error {
	if s.spooled == nil {
		s.spooled = s.x.h.spool.NewBuffer(admission.Client(s.x.r.Context()))
		if s.zip {
			s.zipper = s.x.h.newZipper(encodedWriter{s})
		}
	}
	target := io.Writer(encodedWriter{s})
	if s.zipper != nil {
		target = s.zipper
	}
	_, err := target.Write(part)
	return err
}

func (s *stream) start() {
	s.started = true
	if s.zip || s.precompressed {
		s.x.w.Header().Set("Content-Encoding", "gzip")
	}
	s.x.status = http.StatusOK
	s.x.w.WriteHeader(s.x.status)
}

func (s *stream) sendSpooled() error {
	defer s.spooled.Close()
	s.start()
	_, err := s.spooled.WriteTo(s.x.w)
	return err
}

// encodedWriter takes the bytes of a stream as the client gets them.
type encodedWriter struct{ *stream }

func (w encodedWriter) Write(part []byte) (n int, err error) {
	if !w.started {
		n, err = w.spooled.Write(part)
		if !errors.Is(err, spool.ErrFull) || !w.x.h.unspooled.TryAcquire(1) {
			return n, err
		}
		w.unspooled = true
		w.x.releaseSlot() // the client sets the pace from now on
		if err := w.sendSpooled(); err != nil {
			return n, err
		}
	}
	rest, err := w.x.w.Write(part[n:])
	return n + rest, err
}

// newZipper returns a writer that compresses fast rather than well, because each response is compressed for one client
// only.
func (h *Handler) newZipper(w io.Writer) *gzip.Writer {
	if zipper, ok := h.zippers.Get().(*gzip.Writer); ok {
		zipper.Reset(w)
		return zipper
	}
	zipper, err := gzip.NewWriterLevel(w, gzip.BestSpeed)
	if err != nil {
		return gzip.NewWriter(w) // not reached: the level is a constant of the package
	}
	return zipper
}
