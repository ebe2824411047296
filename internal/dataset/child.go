package dataset

import (
	"bufio"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/platform/confined"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

// errSharedChild means that a child died which was not started for this import alone. That says nothing about the files.
var errSharedChild = errors.New("a shared import process exited")

// child is a process that runs WorkerMain, with this end of its pipes.
type child struct {
	process *confined.Process
	// These are nil until connect.
	jobs     *gob.Encoder
	from     *bufio.Reader
	messages *gob.Decoder
}

func (c *Cache) startChild() *child {
	c.config.Logger.Debug("starting an import process")
	return &child{process: confined.Start(c.config.Executable, WorkerCommand, confined.Environment("TMPDIR"))}
}

// runChild imports in a child process. It calls active while the child uses the CPU, because a throttled one sends rarely.
//
// Consecutive small imports share a child, because its start costs far more than they do. So do workbooks of any size,
// whose sheets need the same texts. A child cannot raise its memory limit, and is not trusted with another file after a faulty one.
func (c *Cache) runChild(ctx context.Context, j *job, to destination, active func()) error {
	gainsByReuse := j.isSmall() || j.Spec.Type == fileformat.Excel
	shares := gainsByReuse && !j.alone && j.Memory == c.config.MaxMemory
	var worker *child
	if shares {
		worker = c.idle.take()
	}
	reused := worker != nil
	if !reused {
		worker = c.startChild()
	}
	if err := worker.connect(); err != nil {
		return fmt.Errorf("starting the import: %w", err)
	}
	last, err := worker.run(ctx, j, to, active)
	if shares && err == nil && last.Err == nil && ctx.Err() == nil {
		c.idle.put(worker)
		return nil
	}
	if err != nil {
		worker.process.Cancel()
	}
	worker.stop()
	switch {
	case last.Err != nil:
		return last.Err
	case err == nil:
		return nil
	case reused:
		return errSharedChild
	}
	return j.exitError(worker.process.State())
}

// exitError says why the child of an import exited without a result.
func (j *job) exitError(state *os.ProcessState) error {
	if confined.ReachedLimit(state, j.Memory) {
		return j.invalid("its import needs more than %d MiB of memory: it has too many features, or one that is too large; split it into several layers", j.Memory>>20)
	}
	early := &FileError{Path: j.Spec.Files[0].Path, Reason: fmt.Sprintf("its import ended early (%v)", state)}
	early.killed = !state.Exited()
	if early.killed {
		early.Reason += ", probably for lack of memory"
	}
	return early
}

// connect waits until the process runs.
func (c *child) connect() error {
	in, out, err := c.process.Pipes()
	if err != nil || c.jobs != nil {
		return err
	}
	const pipeBytes = 64 << 10
	c.jobs = gob.NewEncoder(in)
	c.from = bufio.NewReaderSize(out, pipeBytes)
	c.messages = gob.NewDecoder(c.from) // it does not read ahead in a bufio.Reader
	return nil
}

// stop kills an idle child process, and waits for it to exit.
func (c *child) stop() { c.process.Dismiss() }

// run sends a job, passes on the index, and returns the last message.
func (c *child) run(ctx context.Context, j *job, to destination, active func()) (message, error) {
	defer context.AfterFunc(ctx, c.process.Cancel)()
	defer c.process.OnActivity(scheduler.ReportInterval, active)()
	if err := c.jobs.Encode(j); err != nil {
		return message{}, err
	}
	for {
		var m message
		if err := c.messages.Decode(&m); err != nil || m.Done {
			return m, err
		}
		if err := c.copyPart(to, m.Length); err != nil {
			return m, err
		}
		if err := to.advance(m.Read); err != nil {
			return m, err
		}
	}
}

func (c *child) copyPart(to io.Writer, length int) error {
	for length > 0 {
		part, err := c.from.Peek(min(length, c.from.Size()))
		if err != nil {
			return err
		}
		if _, err := to.Write(part); err != nil {
			return err
		}
		n, _ := c.from.Discard(len(part)) // they are buffered
		length -= n
	}
	return nil
}
