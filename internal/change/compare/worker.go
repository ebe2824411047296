package compare

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/confined"
)

// WorkerCommand is the argument with which a Comparer starts its Executable; the program must then call WorkerMain.
const WorkerCommand = "data-worker"

// job is what a worker compares. It answers with an outcome.
type job struct {
	Old, New jobSide
	// Memory is the most bytes of memory.
	Memory int64
}

// jobSide is the path of an index, and what a layer shows of it.
type jobSide struct {
	Index, FileName, IDColumn, Filter string
	Properties                        []model.Property
	Kind                              viewKind
	SRID                              int
	Limited, VisibleIDs               bool
	AsOf                              time.Time
}

func (v *view) jobSide() jobSide {
	return jobSide{
		Index: v.index.Path(), FileName: v.fileName, Kind: v.kind, Limited: v.limited, SRID: v.layer.SRID, AsOf: v.asOf,
		IDColumn: v.layer.IDColumn, Filter: v.layer.Filter, Properties: v.layer.Properties, VisibleIDs: v.layer.VisibleIDs,
	}
}

func (s jobSide) open(ctx context.Context) (*view, error) {
	x, err := index.Open(s.Index)
	if err != nil {
		return nil, err
	}
	layer := &model.Layer{IDColumn: s.IDColumn, Filter: s.Filter, Properties: s.Properties, SRID: s.SRID, VisibleIDs: s.VisibleIDs}
	v, err := newView(ctx, x, layer)
	if err != nil {
		return nil, err
	}
	v.fileName = s.FileName
	v.kind = s.Kind
	v.limited = s.Limited
	v.asOf = s.AsOf
	return v, nil
}

// Exit codes of a worker, besides that for its memory.
const (
	exitBadJob = 64
	exitBroken = 65
)

var (
	errMemory = errors.New("the comparison exceeds its memory limit")
	errWorker = errors.New("the comparison failed")
)

// WorkerMain compares the indexes of one job, and returns the exit code of the process.
func WorkerMain(ctx context.Context, stdin io.Reader, stdout io.Writer) int {
	var j job
	if err := json.NewDecoder(stdin).Decode(&j); err != nil {
		return exitBadJob
	}
	ctx, stop := context.WithCancel(ctx)
	defer confined.LimitMemory(ctx, j.Memory).Wait()
	defer stop()
	defer debug.SetGCPercent(debug.SetGCPercent(25)) // the memory is large arrays without pointers, which are cheap to collect
	if err := j.run(ctx, stdout); err != nil {
		return exitBroken
	}
	return 0
}

func (j job) run(ctx context.Context, out io.Writer) error {
	old, err := j.Old.open(ctx)
	if err != nil {
		return err
	}
	defer old.close()
	next, err := j.New.open(ctx)
	if err != nil {
		return err
	}
	defer next.close()
	found, err := compareViews(ctx, old, next)
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(found)
}

// inChild compares in a child process, which may run out of memory without harm for the node.
func (c *Comparer) inChild(ctx context.Context, old, next *view) (found outcome, err error) {
	j := job{Old: old.jobSide(), New: next.jobSide(), Memory: cmp.Or(c.MaxMemory, defaultMemory)}
	process := confined.Start(c.Executable, WorkerCommand, confined.Environment())
	in, out, err := process.Pipes()
	if err != nil {
		return found, fmt.Errorf("%w: %w", errWorker, err)
	}
	defer context.AfterFunc(ctx, process.Cancel)()
	if err = json.NewEncoder(in).Encode(j); err == nil {
		err = json.NewDecoder(out).Decode(&found)
	}
	_ = in.Close()
	_ = process.End() // its state tells more
	switch {
	case err == nil:
		return found, nil
	case confined.ReachedLimit(process.State(), j.Memory):
		return found, errMemory
	}
	return found, fmt.Errorf("%w (%v)", errWorker, process.State())
}
