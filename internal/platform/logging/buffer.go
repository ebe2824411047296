package logging

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// bufferBytes is large enough for the log messages of a few hundred deployments.
	bufferBytes = 1 << 20
	// blockedAfter is how long a write to Buffer.out may take before Status reports it as blocked.
	blockedAfter = 5 * time.Second
)

// Buffer is an io.Writer that never blocks and never fails. It passes lines on to an output in the background, so that a stalled
// pipe or a hung disk cannot stop the code that logs. If the output does not keep up, the oldest lines are dropped, because the
// newest ones may explain why the process is exiting.
type Buffer struct {
	out io.Writer

	mu    sync.Mutex
	queue [][]byte
	size  int
	// `drained` is closed when the goroutine running Buffer.drain has emptied the queue. It is nil if no such goroutine
	// runs.
	drained chan struct{}
	// writingSince is when the current write to out began, or zero if no write is in progress.
	writingSince time.Time
	failure      error
	// `dropped` counts all lost lines. `unreported` counts those that have not been reported to onDrop yet.
	dropped, unreported uint64
	onDrop              func(lines uint64)
}

// BufferStatus says how well a Buffer's underlying writer is keeping up.
type BufferStatus struct {
	// Dropped counts the lines that did not fit into the buffer, or whose write failed.
	Dropped uint64
	// Blocked means that the current write has been in progress for several seconds.
	Blocked bool
	// Err is the error of the last write, or nil.
	Err error
}

// NewBuffer returns a Buffer that writes to `out`.
func NewBuffer(out io.Writer) *Buffer { return &Buffer{out: out} }

// OnDrop sets a function that is called with the number of lost lines once the underlying writer has recovered. That
// function may write to the buffer.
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
		go b.drain() // Flush waits for this goroutine, up to a time limit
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

// next returns the next line to write. If the queue is empty, it marks the buffer as drained and returns false.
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

// written records the result of a write to b.out. If it is time to report lost lines, it returns the onDrop function and
// the number of those lines.
func (b *Buffer) written(err error) (report func(uint64), lost uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.writingSince = time.Time{}
	b.failure = err
	if err != nil {
		b.countDrop()
		return nil, 0
	}
	// Delay the report until the buffer is at most half full. The report is itself a log line, so in a full buffer it
	// would push out another line, which would cause another report, and so on.
	if b.onDrop == nil || b.size > bufferBytes/2 {
		return nil, 0
	}
	lost = b.unreported
	b.unreported = 0
	return b.onDrop, lost
}

// Flush waits until all queued lines have been written, but no longer than `limit`.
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

// Status reports how well the underlying writer is keeping up.
func (b *Buffer) Status() BufferStatus {
	b.mu.Lock()
	defer b.mu.Unlock()
	blocked := !b.writingSince.IsZero() && time.Since(b.writingSince) >= blockedAfter
	return BufferStatus{Dropped: b.dropped, Blocked: blocked, Err: b.failure}
}
