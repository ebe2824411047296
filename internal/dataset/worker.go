package dataset

import (
	"bufio"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"

	"github.com/honua-io/honua-gitops/internal/platform/confined"
	"github.com/honua-io/honua-gitops/internal/scheduler"
)

// WorkerCommand is the argument with which a Cache starts its Executable; the program must then call WorkerMain.
const WorkerCommand = "import-worker"

// message is what a worker sends.
type message struct {
	Length int // of the next part of the index, which follows the message as it is
	Read   int // bytes that were read since the last message
	Done   bool
	Err    *FileError
}

// WorkerMain does one import for the process that started this one, and returns the exit code.
func WorkerMain(ctx context.Context, in io.Reader, out io.Writer) int {
	var j job
	if err := gob.NewDecoder(in).Decode(&j); err != nil {
		return 1
	}
	ctx, cancel := context.WithCancel(ctx)
	defer confined.LimitMemory(ctx, j.Memory).Wait()
	defer cancel()
	// Nearly all that stays in memory is arrays without pointers, so collecting often is cheap. The reserve is never
	// touched, and keeps the collector from running all the time while the heap is small.
	debug.SetGCPercent(25)
	defer runtime.KeepAlive(make([]byte, 32<<20))
	to := &pipe{out: out, encoder: gob.NewEncoder(out)}
	last := message{Done: true}
	if err := j.run(ctx, to); ctx.Err() != nil || (err != nil && !errors.As(err, &last.Err)) {
		return 1
	}
	if to.encoder.Encode(last) != nil {
		return 1
	}
	return 0
}

// pipe is the destination of a worker.
type pipe struct {
	out     io.Writer
	encoder *gob.Encoder
	read    int
}

func (p *pipe) Write(part []byte) (int, error) {
	if err := p.encoder.Encode(message{Length: len(part), Read: p.read}); err != nil {
		return 0, err
	}
	p.read = 0
	return p.out.Write(part)
}

func (p *pipe) advance(bytes int) (err error) {
	p.read += bytes
	if p.read >= 4<<20 {
		_, err = p.Write(nil)
	}
	return err
}

// runChild imports in a child process. It calls active while the child uses the CPU, because a throttled one sends rarely.
func (j *job) runChild(ctx context.Context, executable string, to destination, active func()) error {
	process := confined.Start(executable, WorkerCommand, confined.Environment("TMPDIR"))
	defer context.AfterFunc(ctx, process.Cancel)()
	in, out, err := process.Pipes()
	if err != nil {
		return fmt.Errorf("starting the import: %w", err)
	}
	defer process.OnActivity(scheduler.ReportInterval, active)()
	var m message
	if err = gob.NewEncoder(in).Encode(j); err == nil {
		m, err = receive(bufio.NewReader(out), to)
	}
	if err != nil {
		process.Cancel()
	}
	_ = process.End() // its state tells more
	switch {
	case m.Err != nil:
		return m.Err
	case err == nil:
		return nil
	case confined.ReachedLimit(process.State(), j.Memory):
		return j.invalid("its import needs more than %d MiB of memory: it has too many features, or one that is too large; split it into several layers", j.Memory>>20)
	}
	early := &FileError{Path: j.Spec.Files[0].Path, Reason: fmt.Sprintf("its import ended early (%v)", process.State())}
	early.killed = !process.State().Exited()
	if early.killed {
		early.Reason += ", probably for lack of memory"
	}
	return early
}

// receive passes on what a worker sends, and returns its last message. A gob.Decoder does not read ahead in a bufio.Reader.
func receive(from *bufio.Reader, to destination) (message, error) {
	decoder, buffer := gob.NewDecoder(from), make([]byte, 256<<10)
	for {
		var m message
		if err := decoder.Decode(&m); err != nil || m.Done {
			return m, err
		}
		for m.Length > 0 {
			n, err := io.ReadFull(from, buffer[:min(m.Length, len(buffer))])
			if err != nil {
				return m, err
			}
			if _, err := to.Write(buffer[:n]); err != nil {
				return m, err
			}
			m.Length -= n
		}
		if err := to.advance(m.Read); err != nil {
			return m, err
		}
	}
}
