package memnet

import (
	"bytes"
	"io"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	// bufferSize is how many unread bytes a stream takes before its writer blocks.
	bufferSize = 64 << 10
	// delayedBufferSize replaces bufferSize while bytes are delayed. It is Linux's largest send buffer.
	delayedBufferSize = 4 << 20
)

// stream is one direction of a connection. Like TCP, it delivers in order, and also after its writer has closed it.
type stream struct {
	mu       sync.Mutex
	changed  sync.Cond
	segments []segment
	buffered int

	readDeadline, writeDeadline time.Time
	readerClosed, writerClosed  bool
	// severed means that neither end learns of the other's Close, and that writes are lost.
	severed bool
}

// segment is the unread part of one write.
type segment struct {
	data []byte
	due  time.Time
}

func newStream() *stream {
	s := &stream{}
	s.changed.L = &s.mu
	return s
}

// update changes the stream, and wakes its reader and writer.
func (s *stream) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.changed.Broadcast()
}

// wait blocks until the stream changes, or until a time in the future, unless that is zero. The lock is held.
func (s *stream) wait(until time.Time) {
	if !until.IsZero() {
		timer := time.AfterFunc(time.Until(until), func() { s.update(func() {}) })
		defer timer.Stop()
	}
	s.changed.Wait()
}

func expired(deadline time.Time) bool { return !deadline.IsZero() && !deadline.After(time.Now()) }

func (s *stream) read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		switch {
		case s.readerClosed:
			return 0, io.ErrClosedPipe
		case expired(s.readDeadline):
			return 0, os.ErrDeadlineExceeded
		case s.arrived():
			return s.take(p), nil
		case len(s.segments) == 0 && s.writerClosed && !s.severed:
			return 0, io.EOF
		}
		wake := s.readDeadline
		if len(s.segments) > 0 && (wake.IsZero() || s.segments[0].due.Before(wake)) {
			wake = s.segments[0].due
		}
		s.wait(wake)
	}
}

func (s *stream) arrived() bool { return len(s.segments) > 0 && expired(s.segments[0].due) }

// take moves the bytes that have arrived into p.
func (s *stream) take(p []byte) (n int) {
	for n < len(p) && s.arrived() {
		first := &s.segments[0]
		copied := copy(p[n:], first.data)
		n += copied
		first.data = first.data[copied:]
		if len(first.data) == 0 {
			s.segments = s.segments[1:]
		}
	}
	s.buffered -= n
	s.changed.Broadcast()
	return n
}

// write queues p. It arrives after a delay, and not before earlier writes.
func (s *stream) write(p []byte, delay time.Duration) (n int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	due := time.Now().Add(delay)
	for n < len(p) {
		room := bufferSize - s.buffered
		if delay > 0 || (len(s.segments) > 0 && !s.arrived()) {
			room = delayedBufferSize - s.buffered
		}
		switch {
		case s.writerClosed:
			return n, io.ErrClosedPipe
		case s.severed:
			return len(p), nil
		case s.readerClosed:
			return n, io.ErrClosedPipe
		case expired(s.writeDeadline):
			return n, os.ErrDeadlineExceeded
		case room <= 0:
			s.wait(s.writeDeadline)
			continue
		}
		part := bytes.Clone(p[n:min(len(p), n+room)])
		s.segments = append(s.segments, segment{part, due})
		s.buffered += len(part)
		n += len(part)
		s.changed.Broadcast()
	}
	return n, nil
}

// dropLate drops the first write that has not arrived yet, and all after it.
func (s *stream) dropLate() {
	s.update(func() {
		if i := slices.IndexFunc(s.segments, func(g segment) bool { return !expired(g.due) }); i >= 0 {
			s.segments = s.segments[:i]
		}
	})
}

// sever drops the bytes in flight, and all later ones.
func (s *stream) sever() {
	s.update(func() {
		s.severed = true
		s.segments = nil
		s.buffered = 0
	})
}
