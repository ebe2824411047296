package dataset

import (
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"runtime"
	"runtime/debug"

	"github.com/honua-io/honua-gitops/internal/confined"
)

// WorkerCommand is the argument with which a Cache starts its Executable; the program must then call WorkerMain.
const WorkerCommand = "import-worker"

// message is what a worker sends.
type message struct {
	Index []byte // the next part
	Read  int    // bytes that were read since the last message
	Done  bool
	Err   *FileError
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
	to := &pipe{encoder: gob.NewEncoder(out)}
	last := message{Done: true}
	if err := j.run(ctx, to); ctx.Err() != nil || err != nil && !errors.As(err, &last.Err) {
		return 1
	}
	if to.encoder.Encode(last) != nil {
		return 1
	}
	return 0
}

// pipe is the destination of a worker.
type pipe struct {
	encoder *gob.Encoder
	read    int
}

func (p *pipe) Write(part []byte) (int, error) {
	next := message{Index: part, Read: p.read}
	p.read = 0
	return len(part), p.encoder.Encode(next)
}

func (p *pipe) advance(bytes int) (err error) {
	if p.read += bytes; p.read >= 4<<20 {
		_, err = p.Write(nil)
	}
	return err
}

// runChild imports in a child process.
func (j *job) runChild(ctx context.Context, executable string, to destination) error {
	process := confined.Start(executable, WorkerCommand, confined.Environment("TMPDIR"))
	defer context.AfterFunc(ctx, process.Cancel)()
	in, out, err := process.Pipes()
	if err != nil {
		return fmt.Errorf("starting the import: %w", err)
	}
	err = gob.NewEncoder(in).Encode(j)
	var m message
	for decoder := gob.NewDecoder(out); err == nil && !m.Done; {
		m = message{Index: m.Index[:0]}
		if err = decoder.Decode(&m); err == nil {
			_, err = to.Write(m.Index)
			err = cmp.Or(err, to.advance(m.Read))
		}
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
	return &FileError{Path: j.Spec.Files[0].Path, Reason: fmt.Sprintf("its import ended early (%v)", process.State())}
}
