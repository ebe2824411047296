package gitsync

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/honua-io/honua-gitops/gitsync/internal/untrusted"
	"github.com/honua-io/honua-gitops/internal/platform/confined"
)

// startChild starts a process that fetches and reads, and waits for its job.
func startChild(executable string) *confined.Process {
	return confined.Start(executable, WorkerCommand, confined.Environment(
		"HOME", "PATH", "TMPDIR", "SSH_AUTH_SOCK", "SSL_CERT_FILE", "SSL_CERT_DIR",
		"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy",
	))
}

// maxRetries is how often a child is started again after it was killed, as by the OOM killer.
const maxRetries = 2

// runWorker runs a job in a child process. If the child fails at a request, the failure becomes that request's result,
// and another child continues with the next one. c is a child that was started before, or nil.
func runWorker(ctx context.Context, c *confined.Process, executable string, j job, log *slog.Logger, to *caller) {
	for retries := 0; to.next < len(j.Requests); c = nil {
		w := worker{job: j, log: log, to: to}
		w.job.Requests = j.Requests[to.next:]
		if c == nil {
			c = startChild(executable)
		}
		err := w.run(ctx, c)
		switch {
		case err == nil:
		case errors.Is(err, ErrWorker) && w.killed && retries < maxRetries:
			retries++
			log.WarnContext(ctx, "the fetch process was killed, and is retried", "attempt", retries, "error", err)
		case !w.ready || ctx.Err() != nil:
			to.failRest(err)
		default:
			_ = to.deliver(nil, err) // never fails
		}
	}
}

// worker is a job that one child does.
type worker struct {
	job job
	log *slog.Logger
	to  *caller
	// ready is set once the commit was fetched. An error before that fails all requests.
	ready bool
	// events counts what the child has reported for the log.
	events int
	// killed is set if a signal ended the child.
	killed bool
}

// run sends the job to a child, and reads its results. The child and its descendants are killed when ctx ends, or on a
// timeout.
func (w *worker) run(ctx context.Context, c *confined.Process) error {
	in, out, err := c.Pipes()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrWorker, err)
	}
	bounded, cancel := w.to.watch(ctx, w.job.Limits.FetchTimeout)
	defer cancel()
	stop := context.AfterFunc(bounded, c.Cancel)
	defer stop()
	err = w.exchange(c, in, out)
	switch {
	case err == nil || bounded.Err() == nil:
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	}
	return context.Cause(bounded)
}

func (w *worker) exchange(c *confined.Process, in io.WriteCloser, out io.Reader) error {
	answerErr := w.listen(in, bufio.NewReader(out))
	in.Close()
	if errors.Is(answerErr, ErrWorker) {
		_ = c.Kill() // it may still be writing
	}
	waitErr := c.End()
	state := c.State()
	w.killed = !state.Exited()
	w.log.Debug("fetch process ended", "cpu_ms", (state.UserTime() + state.SystemTime()).Milliseconds(),
		"max_rss_bytes", confined.MaxResident(state))
	if errors.Is(answerErr, ErrWorker) {
		return exitError(state, w.job.Limits, answerErr, waitErr)
	}
	return answerErr
}

// listen sends the job, and serves the child until all requests have a result. It returns an error if the child fails, or
// reports one for all requests. A write that fails needs no check, because that child returns no result.
func (w *worker) listen(in io.Writer, out io.Reader) error {
	replies := json.NewEncoder(in)
	_ = writeJob(in, w.job)
	for w.to.next < len(w.to.requests) {
		header, err := readHeader(out)
		switch {
		case err != nil:
			return err
		case header.Kind == frameProgress:
			w.to.progress(header.Size)
		case header.Kind == frameEvent:
			w.logEvent(header.Event)
		case header.Kind == frameReady:
			w.ready = true
			w.to.progress(0)
		case !w.ready && header.Error != nil:
			return header.Error.unpack()
		case !w.ready:
			return errUnexpectedFrame
		case header.Kind == frameResult:
			result, err := header.readResult(out, w.job.Limits)
			if errors.Is(err, ErrWorker) {
				return err
			}
			_ = w.to.deliver(result, err) // never fails
		default:
			r, err := w.reply(header, out)
			if errors.Is(err, ErrWorker) {
				return err
			}
			if err != nil {
				r.Error = packError(err)
			}
			_ = replies.Encode(r)
		}
	}
	return nil
}

// maxEvents limits what one child can write to the node's log.
const maxEvents = 16

func (w *worker) logEvent(event mirrorEvent) {
	w.events++
	if w.events <= maxEvents {
		event.logTo(w.log)
	}
}

// reply responds to a call from the child.
func (w *worker) reply(question frameHeader, out io.Reader) (r reply, err error) {
	request := w.to.requests[w.to.next]
	switch {
	case question.Kind == frameChoose && request.Selector != nil:
		var files []File
		files, err = question.files(out, w.job.Limits)
		if err == nil {
			r.Selection, err = w.to.choose(files)
		}
		r.SameData = request.isDeployed(r.Selection.Data)
		if r.SameData {
			r.Selection.Data = nil
		}
	case question.Kind == frameCache:
		r.Cached, err = w.to.cached(question.Query)
	case question.Kind == frameStored && request.Store != nil:
		r.Stored, err = w.to.stored(question.IDs)
	case question.Kind != framePut || request.Store == nil || !untrusted.IsObjectName(question.ID):
		err = errUnexpectedFrame
	case question.Size < 0 || question.Size > w.job.Limits.MaxDataFileBytes:
		err = errOversized
	default:
		r.SHA256, err = w.to.putBlob(question.ID, question.Size, &chunkReader{from: out, progress: w.to.progress, afterChunk: question.Size})
	}
	return r, err
}

// exitError says why a child exited without a result. It does not repeat the child's error output, which may show what
// the child was reading.
func exitError(state *os.ProcessState, limits Limits, result, wait error) error {
	if confined.ReachedLimit(state, limits.FetchMemoryBytes) {
		return ErrMemory
	}
	if wait != nil {
		return fmt.Errorf("%w: %w", result, wait)
	}
	return result
}
