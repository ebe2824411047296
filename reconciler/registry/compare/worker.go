package compare

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/honua-io/honua-gitops/internal/confined"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry/geojson"
)

// WorkerCommand is the argument with which a Comparer starts its Executable; the program must then call WorkerMain.
const WorkerCommand = "data-worker"

// job is what a worker compares. It is the first line that the worker reads.
type job struct {
	Pairs []pair
	// Features is the most ids that are kept, and Memory the most bytes of memory; 0 if the memory is not limited.
	Features int
	Memory   int64
}

// pair is a layer with its two files. A side is nil if the layer does not exist then, or reads other data.
type pair struct {
	Old, New *shown
	// Columns are the properties that count; nil if all do.
	Columns []string
	// Replaced means that the layer exists on both sides.
	Replaced bool
}

// shown is a file, and what a layer shows of it.
type shown struct {
	File       catalog.DataFile
	IDColumn   string
	Filter     string
	Properties []catalog.Property
}

func (s *shown) layer() *catalog.Layer {
	return &catalog.Layer{IDColumn: s.IDColumn, Filter: s.Filter, Properties: s.Properties}
}

// reply is one line of a worker's answer: the hash of a file that it wants to read now, or the result of the next pair.
// After a hash, it reads the bytes of the file.
type reply struct {
	Read   string              `json:",omitempty"`
	Result *catalog.DataChange `json:",omitempty"`
}

// Exit codes of a worker, besides that for its memory.
const (
	exitBadJob = 64
	exitBroken = 65
)

// WorkerMain compares the files of one job, and returns the exit code of the process.
func WorkerMain(ctx context.Context, stdin io.Reader, stdout io.Writer) int {
	in := bufio.NewReader(stdin)
	j, err := readJob(in)
	if err != nil {
		return exitBadJob
	}
	ctx, stop := context.WithCancel(ctx)
	watch := confined.LimitMemory(ctx, j.Memory)
	defer watch.Wait()
	defer stop()
	if err := j.run(ctx, in, stdout); err != nil {
		return exitBroken
	}
	return 0
}

func readJob(in *bufio.Reader) (job, error) {
	var j job
	line, err := in.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(line, &j)
	}
	return j, err
}

// run compares all pairs. It returns an error if the other side is gone.
func (j job) run(ctx context.Context, in *bufio.Reader, out io.Writer) error {
	files := &files{in: in, out: json.NewEncoder(out)}
	for _, p := range j.Pairs {
		change, err := p.compare(ctx, files, j.Features)
		if err != nil {
			return err
		}
		if err := files.finish(); err != nil {
			return err
		}
		if err := files.out.Encode(reply{Result: &change}); err != nil {
			return err
		}
	}
	return nil
}

// files are those that the parent process has.
type files struct {
	in   *bufio.Reader
	out  *json.Encoder
	left io.LimitedReader // of the present file
}

// open begins to read a file. A file that was not read to its end is passed over.
func (f *files) open(file catalog.DataFile) (io.Reader, error) {
	if err := f.finish(); err != nil {
		return nil, err
	}
	if err := f.out.Encode(reply{Read: file.SHA256}); err != nil {
		return nil, fmt.Errorf("%w: %w", errGone, err)
	}
	f.left = io.LimitedReader{R: f.in, N: file.Size}
	return &f.left, nil
}

func (f *files) finish() error {
	if f.left.N > 0 {
		if _, err := io.Copy(io.Discard, &f.left); err != nil || f.left.N > 0 {
			return errGone
		}
	}
	return nil
}

// errGone means that the process for which a worker compares does not answer.
var errGone = errors.New("the files do not arrive")

// compare reads both files of a pair. It returns an error only if nobody waits for the result any more.
func (p pair) compare(ctx context.Context, from *files, limit int) (catalog.DataChange, error) {
	t := newTally(limit)
	if p.Old == nil || p.New == nil {
		t.giveUp("") // there is nothing to compare
	}
	prints := geojson.NewFingerprints(p.Columns)
	read := func(s *shown, visit func(geojson.Feature)) (sum side, err error) {
		if s == nil {
			return sum, nil
		}
		stream := geojson.Stream{Open: func() (io.Reader, error) { return from.open(s.File) }, Prints: prints}
		return sum, stream.Each(ctx, s.layer(), func(f geojson.Feature) error {
			sum.add(f)
			visit(f)
			return nil
		})
	}
	var sums [2]side
	for i, s := range []*shown{p.Old, p.New} {
		var err error
		if sums[i], err = read(s, []func(geojson.Feature){t.before, t.after}[i]); err == nil {
			continue
		}
		if errors.Is(err, errGone) || ctx.Err() != nil {
			return catalog.DataChange{}, err
		}
		unreadable := catalog.DataChange{Reason: fmt.Sprintf("%s cannot be read: %s", s.File.Path, firstLine(err.Error()))}
		if i == 1 {
			unreadable.Before = &sums[0].count
		}
		return unreadable, nil
	}
	return p.result(t, sums[0], sums[1]), nil
}

// result returns the change of a pair whose files were read.
func (p pair) result(t *tally, before, after side) catalog.DataChange {
	switch {
	case p.Old != nil && p.New != nil:
		return t.result(before, after)
	case !p.Replaced:
		return catalog.DataChange{Added: after.count, Removed: before.count, Before: &before.count, After: &after.count, Compared: true}
	case p.Old == nil:
		return catalog.DataChange{After: &after.count, Reason: "those before are not in the repository"}
	}
	return catalog.DataChange{Before: &before.count, Reason: "those after are not in the repository"}
}

// maxReason limits what a reason quotes of a file, in bytes.
const maxReason = 300

func firstLine(text string) string {
	text, _, _ = strings.Cut(text, "\n")
	if len(text) > maxReason {
		return strings.ToValidUTF8(text[:maxReason], "") + "…"
	}
	return text
}
