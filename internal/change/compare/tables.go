package compare

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset/checks"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	defaultScanTime = 10 * time.Second
	// scansPerPlan is the budget of one plan, as a multiple of Comparer.MaxScanTime.
	scansPerPlan = 3
	// lookupTime limits the schema checks of one plan, and lookupsAtOnce how many run at the same time.
	lookupTime    = 10 * time.Second
	lookupsAtOnce = 4

	failsIfUnchanged = "; the deployment fails if this is still so when it begins"
)

// tableChange is a new or changed layer whose data are outside the repository.
type tableChange struct {
	plans.DataPair

	// old and next are nil if that side may not be opened.
	old, next *registry.Layer
	// rows is nil unless next is a database layer that fits its table.
	rows *registry.Rows
	data plans.LayerData
}

// addTables looks at the new and changed layers whose data are outside the repository, and adds them to the results for
// files. It opens only connections that are in use, because the author of the commit chose where a password would go.
// What is missing is only a warning, because somebody may create it before the deployment begins.
func (c *Comparer) addTables(ctx context.Context, before, after *model.Model, found []plans.LayerData) []plans.LayerData {
	if c.Registry == nil || after == nil {
		return found
	}
	var changes []*tableChange
	for _, p := range plans.ChangedLayers(before, after) {
		if p.NewSource != nil && p.NewSource.ConnectionString != "" {
			changes = append(changes, newTableChange(p))
		}
	}
	if len(changes) == 0 {
		return found
	}
	defer c.openInUse(ctx, before, after, changes)()
	lookUpAll(ctx, changes, after)

	budget := c.newScanBudget()
	public := plans.PublicTablesOf(before)
	for _, t := range changes {
		wasFile := slices.IndexFunc(found, func(d plans.LayerData) bool { return d.Layer == t.After })
		if wasFile >= 0 && t.rows != nil {
			t.data.Change.Before = found[wasFile].Change.Before
			found = slices.Delete(found, wasFile, wasFile+1)
		} else if wasFile >= 0 {
			found[wasFile].Problems = append(found[wasFile].Problems, t.data.Problems...)
			continue
		}
		if t.rows != nil && !t.data.SameData {
			t.profile(ctx, budget, public.WithTable(t.data.Table), after, c.clusterTime())
		}
		if t.rows != nil && !c.SkipChecks {
			t.runChecks(ctx, budget, public.WithTable(t.data.Table))
		}
		found = append(found, t.data)
	}
	return found
}

func newTableChange(p plans.DataPair) *tableChange {
	t := &tableChange{DataPair: p, data: plans.LayerData{Layer: p.After, Expected: expectedSigns(p)}}
	t.data.SameData = p.SameRows() || !p.NewSource.IsDatabase()
	t.data.Change.Compared = t.data.SameData
	if p.NewSource.IsDatabase() {
		t.data.Table = &plans.TableData{}
	}
	return t
}

type connection struct{ sourceType, text string }

func connectionOf(source *model.DataSource) connection {
	return connection{source.Type, source.ConnectionString}
}

// connectionsInUse returns those of the version that this node serves. They stay open until the caller calls release.
func (c *Comparer) connectionsInUse(environment string) (inUse map[connection]bool, release func()) {
	current, release, ok := c.Registry.Current(environment)
	if !ok {
		return nil, func() {}
	}
	inUse = map[connection]bool{}
	for _, p := range plans.ChangedLayers(nil, current.Model()) {
		if p.NewSource != nil {
			inUse[connectionOf(p.NewSource)] = true
		}
	}
	return inUse, release
}

// openInUse binds the sides of the changes whose connections this node serves already. The caller must call release.
func (c *Comparer) openInUse(ctx context.Context, before, after *model.Model, changes []*tableChange) (release func()) {
	inUse, releaseCurrent := c.connectionsInUse(after.Environment)
	var old, next []model.Layer
	for _, t := range changes {
		if !inUse[connectionOf(t.NewSource)] {
			continue
		}
		next = append(next, *t.After)
		if t.OldSource.IsDatabase() {
			old = append(old, *t.Before)
		}
	}
	oldLayers, releaseOld := Bind(ctx, c.Registry, before, old)
	nextLayers, releaseNext := Bind(ctx, c.Registry, after, next)
	for _, t := range changes {
		t.next = nextLayers[t.After.ID]
		if t.Before != nil {
			t.old = oldLayers[t.Before.ID]
		}
	}
	return func() {
		releaseNext()
		releaseOld()
		releaseCurrent()
	}
}

// Bind connects some layers of a model with their sources, which open on first use. It returns them by id, and they are
// valid until the caller calls release.
func Bind(ctx context.Context, r *registry.Registry, m *model.Model, layers []model.Layer) (bound map[string]*registry.Layer, release func()) {
	if len(layers) == 0 {
		return nil, func() {}
	}
	reduced := *m
	reduced.Services = []model.Service{{Layers: layers}}
	built, _ := r.Build(ctx, registry.BuildInput{Model: &reduced})
	if built == nil { // a parsed model defines all its sources
		return nil, func() {}
	}
	bound = make(map[string]*registry.Layer, len(layers))
	for _, layer := range built.Layers() {
		bound[layer.Definition().ID] = layer
	}
	return bound, built.Release
}

func lookUpAll(ctx context.Context, changes []*tableChange, model *model.Model) {
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	var group errgroup.Group
	group.SetLimit(lookupsAtOnce)
	for _, t := range changes {
		group.Go(func() error {
			t.lookUp(ctx, model)
			return nil
		})
	}
	_ = group.Wait() // the errors are in the changes
}

// lookUp compares the new layer with its source, as staging will.
func (t *tableChange) lookUp(ctx context.Context, model *model.Model) {
	if t.next == nil {
		t.notCompared("its connection is not in use yet")
		return
	}
	findings, err := t.next.Check(ctx)
	if t.data.Table == nil {
		findings = slices.DeleteFunc(findings, func(f geo.Finding) bool { return f.Warning })
	}
	t.warn(model, findings...)
	if slices.ContainsFunc(findings, func(f geo.Finding) bool { return !f.Warning }) {
		t.notCompared("the layer does not fit its table")
		return
	}
	if err == nil && t.data.Table != nil {
		t.rows, err = t.next.Rows(ctx)
	}
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		t.notCompared("its driver cannot count rows")
	case err != nil:
		t.notCompared(whyUnread(ctx, err))
		if ctx.Err() == nil {
			t.warn(model, geo.Finding{Field: "datasource", Code: geo.CodeSourceUnavailable, Message: err.Error()})
		}
	case t.rows != nil:
		t.warn(model, t.rows.Warnings(t.After)...)
		t.data.Table.Fits = true
		t.data.Table.Key = t.rows.Key.Name
		for _, column := range t.rows.Columns {
			t.data.Table.Columns = append(t.data.Table.Columns, column.Name)
		}
	}
}

func (t *tableChange) warn(model *model.Model, findings ...geo.Finding) {
	for _, finding := range findings {
		t.addWarning(finding.Problem(model, t.After))
	}
}

func (t *tableChange) addWarning(problem model.Problem) {
	if problem.Severity == model.Error {
		problem.Severity = model.Warning
		problem.Message += failsIfUnchanged
	}
	t.data.Problems = append(t.data.Problems, problem)
}

func (t *tableChange) notCompared(reason string) {
	if t.data.Table != nil {
		t.data.Table.Incomplete = true
		t.data.Change.Reason = reason
	}
}

// whyUnread returns the cause of a failed query in a few words.
func whyUnread(ctx context.Context, err error) string {
	switch {
	case errors.Is(err, registry.ErrLocked):
		return "the table is locked"
	case ctx.Err() != nil, errors.Is(err, registry.ErrTimeout):
		return "the table is too slow to read"
	}
	return firstLine(err.Error())
}

// runChecks runs the checks that read only what is public already. A count that the layer had before runs too, because
// plans show whole-table totals anyway. A failure fails no commit, because the rows may be corrected without one.
func (t *tableChange) runChecks(ctx context.Context, budget *scanBudget, public plans.PublicTables) {
	for i, check := range t.After.Checks {
		knownCount := check.Count != nil && t.Before.HasCheck(check)
		mayRun := knownCount || public.CoversCheck(t.NewSource, t.After, check)
		if !mayRun || check.Fresh != nil { // stale rows are no risk of a commit
			continue
		}
		var counts registry.RowCounts
		err := budget.run(ctx, func(ctx context.Context) (err error) {
			counts, err = t.rows.Evaluate(ctx, check)
			return err
		})
		failure, failed := checks.JudgeTable(t.After, i, counts.Rows, counts.Violations)
		switch {
		case err != nil:
			t.data.Table.Incomplete = true
			t.addWarning(checks.NotEvaluated(t.After, i, err).Problem)
		case failed && check.Severity == model.Warning:
			addFailures(&t.data, []checks.Failure{failure})
		case failed:
			t.addWarning(failure.Problem)
		}
	}
}

// scanBudget limits the time that one plan spends on the rows of tables.
type scanBudget struct {
	each     time.Duration
	deadline time.Time
}

func (c *Comparer) newScanBudget() *scanBudget {
	scanTime := cmp.Or(c.MaxScanTime, defaultScanTime)
	return &scanBudget{each: scanTime, deadline: time.Now().Add(scansPerPlan * scanTime)}
}

var errBudget = fmt.Errorf("%w: the query exceeds the time limit of a plan", registry.ErrTimeout)

// run runs a query, and returns errBudget if the time is up.
func (b *scanBudget) run(ctx context.Context, query func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, min(b.each, time.Until(b.deadline)))
	defer cancel()
	err := ctx.Err()
	if err == nil {
		err = query(ctx)
	}
	if err != nil && ctx.Err() != nil {
		return errBudget
	}
	return err
}
