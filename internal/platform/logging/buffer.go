package logging

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// bufferBytes holds the messages of some hundred deployments.
	bufferBytes = 1 << 20
	// blockedAfter is how long a write may take before the output counts as blocked.
	blockedAfter = 5 * time.Second
)

// Buffer is an io.Writer that never blocks and never fails. It passes lines on to an output in the background, so that a
// stalled pipe or a hung disk cannot stop the code that logs. If the output does not keep up, the oldest lines are
// dropped, because the last ones say why a process exits.
type Buffer struct {
	out io.Writer

	mu    sync.Mutex
	queue [][]byte
	size  int
	// drained is closed when the goroutine that writes has emptied the queue. It is nil while none runs.
	drained chan struct{}
	// writingSince is zero between two writes.
	writingSince time.Time
	failure      error
	// dropped counts all lost lines, and unreported those that onDrop has not been told of.
	dropped, unreported uint64
	onDrop              func(lines uint64)
}

// BufferStatus describes the output of a Buffer.
type BufferStatus struct {
	// Dropped counts the lines that did not fit into the buffer, or that the output refused.
	Dropped uint64
	// Blocked means that the present write has taken several seconds.
	Blocked bool
	// Err is the error of the last write, or nil.
	Err error
}

// NewBuffer returns a buffer in front of an output.
func NewBuffer(out io.Writer) *Buffer { return &Buffer{out: out} }

// OnDrop sets a function that is told how many lines were lost, once the output works again. It may write to the buffer.
func (b *Buffer) OnDrop(report func(lines uint64)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.onDrop = report
}

// Write queues one line.
func (b *Buffer) Write(line []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.queue = append(b.queue, bytes.Clone(line))
	b.size += len(line)
	for b.size > bufferBytes && len(b.queue) > 1 {
		b.pop()
		b.countDrop()
	}
	if b.drained == nil {
		b.drained = make(chan struct{})
		go b.drain() // Flush waits for it, as long as that is of any use
	}
	return len(line), nil
}

func (b *Buffer) pop() []byte {
	line := b.queue[0]
	b.queue[0] = nil
	b.queue = b.queue[1:]
	b.size -= len(line)
	return line
}

func (b *Buffer) countDrop() {
	b.dropped++
	b.unreported++
}

func (b *Buffer) drain() {
	for {
		line, ok := b.next()
		if !ok {
			return
		}
		_, err := b.out.Write(line)
		if report, lost := b.written(err); lost > 0 {
			report(lost)
		}
	}
}

// next returns the next line to write, or ends the draining.
func (b *Buffer) next() (line []byte, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.queue) == 0 {
		close(b.drained)
		b.drained = nil
		return nil, false
	}
	b.writingSince = time.Now()
	return b.pop(), true
}

// written records the result of a write, and returns the losses that are to be reported now.
func (b *Buffer) written(err error) (report func(uint64), lost uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.writingSince = time.Time{}
	b.failure = err
	if err != nil {
		b.countDrop()
		return nil, 0
	}
	// In a full buffer, each report would displace a line, which would need another report.
	if b.onDrop == nil || b.size > bufferBytes/2 {
		return nil, 0
	}
	lost = b.unreported
	b.unreported = 0
	return b.onDrop, lost
}

// Flush waits until the output has taken all lines, but no longer than a limit.
func (b *Buffer) Flush(limit time.Duration) {
	b.mu.Lock()
	drained := b.drained
	b.mu.Unlock()
	if drained == nil {
		return
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-drained:
	case <-timer.C:
	}
}

// Status returns the present state of the output.
func (b *Buffer) Status() BufferStatus {
	b.mu.Lock()
	defer b.mu.Unlock()
	blocked := !b.writingSince.IsZero() && time.Since(b.writingSince) >= blockedAfter
	return BufferStatus{Dropped: b.dropped, Blocked: blocked, Err: b.failure}
}
