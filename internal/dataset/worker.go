package dataset

import (
	"bufio"
	"context"
	"encoding/gob"
	"errors"
	"io"
	"runtime"
	"runtime/debug"

	"github.com/honua-io/honua-gitops/internal/platform/confined"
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

// WorkerMain imports for the process that started this one until its input ends, and returns the exit code.
func WorkerMain(ctx context.Context, in io.Reader, out io.Writer) int {
	jobs := gob.NewDecoder(in)
	to := &pipe{out: bufio.NewWriter(out)}
	to.encoder = gob.NewEncoder(to.out)
	var process processState
	for first := true; ; first = false {
		j := job{process: &process}
		err := jobs.Decode(&j)
		if errors.Is(err, io.EOF) && !first {
			return 0
		}
		if err != nil || j.runConfined(ctx, to) != nil {
			return 1
		}
	}
}

// runConfined imports within the job's memory limit, and sends the result. A fault of the files is such a result.
func (j *job) runConfined(ctx context.Context, to *pipe) error {
	ctx, cancel := context.WithCancel(ctx)
	defer confined.LimitMemory(ctx, j.Memory).Wait()
	defer cancel()
	if !j.isSmall() {
		// Nearly all that stays in memory is arrays without pointers, so collecting often is cheap. The reserve is never
		// touched, and keeps the collector from running all the time while the heap is small.
		defer debug.SetGCPercent(debug.SetGCPercent(25))
		defer runtime.KeepAlive(make([]byte, 32<<20))
	}
	to.read = 0
	err := j.run(ctx, to)
	fileErr, isFileErr := errors.AsType[*FileError](err)
	if ctx.Err() != nil || (err != nil && !isFileErr) {
		return errors.Join(ctx.Err(), err)
	}
	last := message{Done: true, Err: fileErr}
	return errors.Join(to.encoder.Encode(last), to.out.Flush())
}

// pipe is the destination of a worker.
type pipe struct {
	out     *bufio.Writer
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
		err = errors.Join(err, p.out.Flush())
	}
	return err
}
