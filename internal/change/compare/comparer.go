package compare

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// Comparer compares the data of two versions of an environment. Its zero value works in this process and in memory, with the
// default limits. Its methods may be called concurrently.
type Comparer struct {
	// Executable is this program, which is started with WorkerCommand to compare large layers. If it is empty, this process
	// compares.
	Executable string
	// Indexes imports the files. A node gives its own, so that staging does not import them again. It may be nil.
	Indexes *dataset.Cache
	// Registry has the data sources that are in use, in which the tables of changed layers are looked up. It may be nil.
	Registry *registry.Registry
	// MaxFeatures is how many features of a layer are paired at most. Default 2,500,000.
	MaxFeatures int
	// MaxTime limits the comparison of one layer. Default 5 minutes.
	MaxTime time.Duration
	// MaxMemory limits the child process, in bytes. Default 384 MiB.
	MaxMemory int64
	// MaxScanTime limits one query over the rows of a table. Default 10 seconds.
	MaxScanTime time.Duration
	// SkipChecks leaves out the checks of layers, as the plan of a rollback does.
	SkipChecks bool
	// CheckAll also runs the checks of the layers that do not change. That is for an earlier version that was never deployed,
	// and so may have failed them.
	CheckAll bool
	// Clock is the cluster clock, by which dates in the data are in the future. If it is nil, the machine's is used.
	Clock *clock.Cluster
	// Logger is told of comparisons that fail. It may be nil.
	Logger *slog.Logger

	once sync.Once
	// known has the latest results, by key. Several environments often use the same files, and a plan is made again when
	// another layer changes.
	known *lru.Cache[string, outcome]
}

const (
	defaultFeatures = 2_500_000
	defaultTime     = 5 * time.Minute
	defaultMemory   = 384 << 20
	maxKnown        = 1000
	maxKnownBytes   = 4 << 20
	// inlineBytes is the size of two indexes below which comparing them costs less than starting a process, and smallBytes
	// the size up to which it is a small job.
	inlineBytes = 1 << 20
	smallBytes  = 16 << 20
	// childBytes is about what a child needs apart from its features.
	childBytes = 64 << 20
	// maxAttempts limits how often a comparison is tried, and maxSlowAttempts if it times out: others wait meanwhile.
	maxAttempts     = 3
	maxSlowAttempts = 2
)

var (
	errMany    = errors.New("too many to compare")
	errTimeout = errors.New("the comparison took longer")
)

// isTooLarge reports whether a layer exceeds a size limit of the comparison, so that another attempt would fail too.
func isTooLarge(err error) bool { return errors.Is(err, errMany) || errors.Is(err, errMemory) }

func (c *Comparer) clusterTime() time.Time {
	if c.Clock == nil {
		return time.Now()
	}
	return c.Clock.Now()
}

// Models checks and compares the layers of two models that read files of the repository. open returns the content of a file
// by its SHA-256, such as a File, or nil if there is none. Either model may be nil. A layer that cannot be compared is in the
// result with the reason.
func (c *Comparer) Models(ctx context.Context, before, after *model.Model, open func(sha256 string) io.WriterTo) []plans.LayerData {
	c.once.Do(func() { c.known = lru.New[string, outcome](maxKnown, maxKnownBytes) })
	from := c.files(open)
	defer from.close()
	from.asOf = asOf(after, c.clusterTime())
	var found []plans.LayerData
	pairs := plans.DataPairs(before, after)
	for _, p := range pairs {
		found = append(found, c.layer(ctx, from, p, after))
	}
	found = c.addContactSigns(ctx, from, before, after, pairs, found)
	if c.CheckAll {
		found = append(found, checkUnchanged(ctx, from, after, pairs)...)
	}
	found = c.addTables(ctx, before, after, found)
	found = c.addNewRules(ctx, from, before, after, found)
	return c.addCaptureDifferences(ctx, before, after, found)
}

// layer checks and compares one layer. model is the new one.
func (c *Comparer) layer(ctx context.Context, from *files, p plans.DataPair, model *model.Model) plans.LayerData {
	data := plans.LayerData{Layer: p.Layer(), Replaced: p.Old.SHA256 != "" && p.New.SHA256 != "", Expected: expectedSigns(p)}
	data.LimitsBefore = p.Before.Limits()
	if data.Replaced {
		data.SameData = p.Old.SHA256 == p.New.SHA256 && p.Before.Filter == p.After.Filter && p.Before.IDColumn == p.After.IDColumn
		data.Listed = len(p.Before.Properties) > 0 && len(p.After.Properties) > 0
	}
	next, err := from.view(ctx, p.NewSource, p.After)
	defer next.close()
	for _, finding := range findings(next, err) {
		data.Problems = append(data.Problems, finding.Problem(model, p.After))
	}
	if !c.SkipChecks {
		addFailures(&data, runChecks(ctx, p, next, err))
		data.Problems = append(data.Problems, unknownLimitColumns(model, next)...)
	}
	if err != nil {
		if len(findings(nil, err)) == 0 {
			data.ImportError = err
		}
		data.Change.Reason = "the new data cannot be read: " + firstLine(err.Error())
		if data.Replaced {
			data.Failure = data.Change.Reason
		}
		return data
	}
	if p.Before == nil {
		for _, column := range next.side.Columns {
			data.Columns = append(data.Columns, column.Name)
		}
	}
	old, err := from.view(ctx, p.OldSource, p.Before)
	defer old.close()
	if len(data.Problems) > 0 {
		for _, finding := range findings(old, nil) {
			data.EarlierProblems = append(data.EarlierProblems, finding.Problem(model, p.After))
		}
	}
	switch {
	case err != nil:
		data.Change = datachange.Summary{After: new(next.count()), Reason: "the earlier data cannot be read: " + firstLine(err.Error())}
		if data.Replaced {
			data.Failure = data.Change.Reason
		}
	case data.Replaced:
		next.limited = len(data.Limits()) > 0
		var found outcome
		found, err = c.both(ctx, from.indexes, old, next)
		data.Change = found.Change
		data.Counts = found.Counts
		completeSigns(ctx, &data, p, old, next, err)
		if next.limited && p.Before.Filter != p.After.Filter {
			data.Counts = cmp.Or(c.countsWithOneFilter(ctx, from, p), data.Counts)
		}
	case p.Before == nil || p.After == nil:
		data.Change = datachange.Summary{
			Added: next.count(), Removed: old.count(), Edited: next.count() + old.count(), Before: new(old.count()), After: new(next.count()),
			Compared: true, Columns: &datachange.ColumnChanges{},
		}
	case old == nil:
		data.Change = datachange.Summary{After: new(next.count()), Reason: "those before are not in the repository"}
	default:
		data.Change = datachange.Summary{Before: new(old.count()), Reason: "those after are not in the repository"}
	}
	if old == nil && next != nil && err == nil && !c.SkipChecks {
		addFirstSigns(&data, next)
	}
	if err := addLoads(&data, old, next); err != nil {
		data.Failure = err.Error()
	}
	data.Change.Incomplete = next != nil && next.index.Incomplete() && p.Old.SHA256 != p.New.SHA256
	return data
}

// both compares a layer that reads files both before and after. If its features cannot be paired, their numbers, their
// extents and the columns are still known, and the error says why.
func (c *Comparer) both(ctx context.Context, indexes *dataset.Cache, old, next *view) (outcome, error) {
	var found outcome
	reassigned, err := old.adoptIDRule(next.layer)
	if err == nil {
		found, err = c.retried(ctx, indexes, old, next)
	}
	change := &found.Change
	change.Signs = slices.Clip(change.Signs) // the list is shared, and captures append to it
	if err != nil {
		*change = datachange.Summary{
			Before: new(old.count()), After: new(next.count()),
			ExtentBefore: old.extent(), ExtentAfter: next.extent(),
			Reason: err.Error(), Columns: new(datachange.DiffColumns(old.side.Columns, next.side.Columns)),
		}
		found.Counts = &changelimit.Counts{Before: old.count(), After: next.count()}
	}
	change.ReassignedIDs = reassigned
	columns := *change.Columns // the result is shared
	switch {
	case len(next.layer.Properties) > 0:
		columns.Unpublished = datachange.DiffColumns(slices.Concat(old.index.Columns(), next.layer.Properties), next.index.Columns()).Added
	case next.hasUnknownColumns() && next.layer.Limits().StatesBounds(): // a quiet day of a feed, which its bounds judge
		columns.Removed = nil
		columns.Retyped = nil
	}
	change.Columns = &columns
	return found, err
}

// retried is paired, repeated after trouble that may be the machine's, such as the OOM killer.
func (c *Comparer) retried(ctx context.Context, indexes *dataset.Cache, old, next *view) (outcome, error) {
	for attempt := 1; ; attempt++ {
		found, err := c.paired(ctx, indexes, old, next)
		if err == nil || isTooLarge(err) || ctx.Err() != nil {
			return found, err
		}
		last := attempt >= maxAttempts || (errors.Is(err, errTimeout) && attempt >= maxSlowAttempts)
		if c.Logger != nil {
			c.Logger.WarnContext(ctx, "the comparison of a layer failed", "layer", next.layer.ID, "attempt", attempt, "retrying", !last, "error", err)
		}
		if last {
			return found, err
		}
	}
}

// paired pairs the features, unless the result is known.
func (c *Comparer) paired(ctx context.Context, indexes *dataset.Cache, old, next *view) (found outcome, err error) {
	if old.key() == next.key() { // only something else changes, such as a check
		return unchanged(old.count()), nil
	}
	if max(old.count(), next.count()) > cmp.Or(c.MaxFeatures, defaultFeatures) {
		return found, errMany
	}
	key := fmt.Sprint(old.key(), next.key(), next.limited, next.layer.SRID, next.dateKey())
	size := old.index.Size() + next.index.Size()
	if _, known := c.known.Get(key); known || size < inlineBytes {
		return c.pairOnce(ctx, key, old, next, false)
	}
	job := &scheduler.Job{Memory: min(cmp.Or(c.MaxMemory, defaultMemory), childBytes+size)}
	if size <= smallBytes {
		job.Class = scheduler.Small
	}
	inChild := c.Executable != "" && old.index.Path() != "" && next.index.Path() != ""
	err = indexes.Jobs().Run(ctx, job, func(ctx context.Context) (err error) {
		scheduler.RequesterOf(ctx).Report(scheduler.Progress{Step: scheduler.StepCompare})
		found, err = c.pairOnce(ctx, key, old, next, inChild)
		return err
	})
	return found, err
}

// pairOnce returns the result that is known for a key, which another environment may have computed meanwhile, or computes it.
func (c *Comparer) pairOnce(ctx context.Context, key string, old, next *view, inChild bool) (found outcome, err error) {
	if found, known := c.known.Get(key); known {
		return found, nil
	}
	limit := cmp.Or(c.MaxTime, defaultTime)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("%w than %v", errTimeout, limit))
	defer cancel()
	if inChild {
		found, err = c.inChild(ctx, old, next)
	} else {
		found, err = compareViews(ctx, old, next)
	}
	if err != nil {
		return found, cmp.Or(context.Cause(ctx), err)
	}
	text, err := json.Marshal(found)
	c.known.Add(key, found, len(key)+len(text))
	return found, err
}
