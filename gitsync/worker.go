package gitsync

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"runtime"

	"github.com/honua-io/honua-gitops/internal/platform/confined"
)

// WorkerCommand is the argument with which the parent starts its own binary again; the binary
// must then call WorkerMain, before anything else.
const WorkerCommand = "git-worker"

// chunkBytes is how much of a data file is in memory on its way to the parent.
const chunkBytes = 64 << 10

// ballastBytes is memory that is never touched. It spares a small job most garbage collections.
const ballastBytes = 8 * mib

// WorkerMain fetches and reads for one job. The job comes from stdin, and the results go to stdout. It limits its own
// memory first, because the data are not trusted. It returns the exit code of the process, which is 0 if all results were
// written, even if they are errors.
func WorkerMain(ctx context.Context, stdin io.Reader, stdout io.Writer) int {
	defer runtime.KeepAlive(make([]byte, ballastBytes))
	from := bufio.NewReader(stdin)
	j, err := readJob(from)
	if err != nil || len(j.Requests) == 0 {
		return exitBadRequest
	}
	ctx, stop := context.WithCancel(ctx)
	watch := confined.LimitMemory(ctx, j.Limits.childMemory())
	defer watch.Wait()
	defer stop()
	to := &parentClient{to: stdout, from: json.NewDecoder(from), pending: j.Requests, chunk: make([]byte, chunkBytes)}
	if err := j.run(ctx, to, to.report); err != nil && !to.begun {
		to.failed = writeResult(stdout, nil, err)
	}
	if to.failed != nil {
		return exitBroken
	}
	return 0
}

// parentClient is the receiver of a job in the child.
type parentClient struct {
	to    io.Writer
	from  *json.Decoder
	chunk []byte
	begun bool
	// pending are the requests without a result.
	pending []task
	// failed is the first error of the pipes.
	failed error
}

func (p *parentClient) send(header frameHeader, contents ...[]byte) {
	if p.failed == nil {
		p.failed = writeFrame(p.to, header, contents...)
	}
}

// call sends a frame, and waits for the reply.
func (p *parentClient) call(header frameHeader, contents ...[]byte) (reply, error) {
	r := reply{Stored: map[string]storedBlob{}}
	p.send(header, contents...)
	if p.failed == nil {
		p.failed = p.from.Decode(&r)
	}
	if r.Error != nil {
		return r, r.Error.unpack()
	}
	return r, p.failed
}

func (p *parentClient) ready() error {
	p.begun = true
	p.send(frameHeader{Kind: frameReady})
	return p.failed
}

func (p *parentClient) deliver(result *Result, err error) error {
	p.pending = p.pending[1:]
	if p.failed == nil {
		p.failed = writeResult(p.to, result, err)
	}
	return p.failed
}

func (p *parentClient) progress(bytes int64) { p.send(frameHeader{Kind: frameProgress, Size: bytes}) }

func (p *parentClient) report(event mirrorEvent) { p.send(frameHeader{Kind: frameEvent, Event: event}) }

func (p *parentClient) choose(files []File) (Selection, error) {
	packed, contents := packFiles(files)
	r, err := p.call(frameHeader{Kind: frameChoose, Files: packed}, contents...)
	if r.SameData {
		r.Selection.Data = p.pending[0].deployedPatterns()
	}
	return r.Selection, err
}

func (p *parentClient) stored(ids []string) (map[string]storedBlob, error) {
	r, err := p.call(frameHeader{Kind: frameStored, IDs: ids})
	return r.Stored, err
}

func (p *parentClient) cached(query cacheQuery) (cacheResult, error) {
	r, err := p.call(frameHeader{Kind: frameCache, Query: query})
	return r.Cached, err
}

func (p *parentClient) putBlob(id string, size int64, content io.Reader) (string, error) {
	p.send(frameHeader{Kind: framePut, ID: id, Size: size})
	var err error
	for err == nil && p.failed == nil {
		var n int
		n, err = content.Read(p.chunk)
		if n > 0 {
			p.send(frameHeader{Kind: frameChunk, Size: int64(n)}, p.chunk[:n])
		}
	}
	last := frameHeader{Kind: frameChunk}
	if err != nil && !errors.Is(err, io.EOF) {
		last.Error = packError(err)
	}
	r, err := p.call(last)
	return r.SHA256, err
}

// Exit codes of the child.
const (
	exitBadRequest = 64
	exitBroken     = 65
)
