package logging

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// pipe is an output whose reader can stall or go away.
type pipe struct {
	mu      sync.Mutex
	stalled chan struct{}
	err     error
	lines   []string
}

func (p *pipe) Write(line []byte) (int, error) {
	if p.stalled != nil {
		<-p.stalled
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err != nil {
		return 0, p.err
	}
	p.lines = append(p.lines, strings.TrimSpace(string(line)))
	return len(line), nil
}

func reportingBuffer(out *pipe) *Buffer {
	b := NewBuffer(out)
	b.OnDrop(func(lines uint64) { fmt.Fprintln(b, "dropped", lines) })
	return b
}

func TestBufferKeepsTheOrderOfLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &pipe{}
		b := reportingBuffer(out)
		var want []string
		for i := range 1000 {
			want = append(want, fmt.Sprint(i))
			fmt.Fprintln(b, i)
		}
		b.Flush(time.Second)
		if !slices.Equal(out.lines, want) || b.Status() != (BufferStatus{}) {
			t.Errorf("the output has %d lines, and the status is %+v", len(out.lines), b.Status())
		}
	})
}

// Blocked log output must not block the code that logs (I32). If Buffer.Write blocked, the synctest bubble would
// deadlock and fail the test.
func TestBlockedOutputLosesOldLinesAndReportsThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const (
			lineBytes = 1024
			fitting   = 1024
			lost      = 500
		)
		out := &pipe{stalled: make(chan struct{})}
		b := reportingBuffer(out)
		fmt.Fprintln(b, "first")
		synctest.Wait()
		for i := range fitting + lost {
			fmt.Fprintf(b, "%*d\n", lineBytes-1, i)
		}
		b.Flush(10 * time.Second)
		if status := b.Status(); !status.Blocked || status.Dropped != lost {
			t.Errorf("while the output blocks, the status is %+v", status)
		}

		close(out.stalled)
		b.Flush(time.Second)
		want := []string{"first"}
		for i := range fitting {
			want = append(want, fmt.Sprint(lost+i))
		}
		want = append(want, "dropped 500")
		if !slices.Equal(out.lines, want) {
			t.Errorf("the output has %d lines, and ends with %q", len(out.lines), out.lines[len(out.lines)-3:])
		}
		if status := b.Status(); status.Blocked || status.Dropped != lost {
			t.Errorf("afterwards, the status is %+v", status)
		}
	})
}

func TestFailedWritesAreCountedAndReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out := &pipe{err: syscall.ENOSPC}
		b := reportingBuffer(out)
		fmt.Fprintln(b, "one")
		fmt.Fprintln(b, "two")
		b.Flush(time.Second)
		if status := b.Status(); status.Err != syscall.ENOSPC || status.Dropped != 2 {
			t.Errorf("the status is %+v", status)
		}
		out.err = nil
		fmt.Fprintln(b, "three")
		b.Flush(time.Second)
		if !slices.Equal(out.lines, []string{"three", "dropped 2"}) || b.Status().Err != nil {
			t.Errorf("the output is %q, and the status %+v", out.lines, b.Status())
		}
	})
}
