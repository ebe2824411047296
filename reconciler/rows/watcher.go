package rows

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// tick is how often the watcher looks for new layers, and whether a run is due.
	tick = time.Second
	// maxCommandBytes is the size after which the records of one run continue in another command.
	maxCommandBytes = 64 << 10
)

// Proposer puts a command into the log in a term.
type Proposer interface {
	Propose(ctx context.Context, term uint64, payload *pb.Payload) (fsm.Result, error)
}

// Config is what a Watcher needs.
type Config struct {
	Store    *fsm.Store
	Proposer Proposer
	Registry *registry.Registry
	// Versions caches parsed configurations. It may be nil.
	Versions *planning.Versions
	// Interval is the time between two scheduled runs. With 0, only deployments are checked, and keys recorded.
	Interval time.Duration
	// ClusterTime is the cluster clock, by which data are fresh or stale.
	ClusterTime func() time.Time
	Logger      *slog.Logger
}

// Validate reports a missing field.
func (c Config) Validate() error {
	if c.Store == nil || c.Proposer == nil || c.Registry == nil || c.ClusterTime == nil || c.Logger == nil {
		return errors.New("rows: incomplete configuration")
	}
	return nil
}

// Watcher watches the database layers of all environments, and the other layers that have a freshness check. Its methods may be called concurrently.
type Watcher struct {
	config   Config
	requests chan request

	mu sync.Mutex
	// environments is nil while this node does not lead.
	environments map[string]*environment
	// early has, by environment and layer, the baselines that were taken just before the latest activation.
	early map[string]map[string]*observation
}

// environment has the database layers of one active version.
type environment struct {
	digest string
	layers map[string]*watched
}

// watched is what this leader remembers of a layer. Watcher.mu guards it.
type watched struct {
	account

	// definition is the digest of the layer's definition. legacyDigests are those that it has had under this leader,
	// one for each connection string, with the present one last.
	definition    string
	legacyDigests []string
	// dataChangedAt is that of the latest record.
	dataChangedAt int64
	// previous are the findings of the last scheduled run.
	previous []fsm.RowFinding
	// latest is the last complete observation, scheduled or not.
	latest *observation
}

// New returns a watcher that is idle until Lead is called.
func New(config Config) (*Watcher, error) {
	if err := config.Validate(); err != nil {
		return nil, err
	}
	return &Watcher{config: config, requests: make(chan request), early: map[string]map[string]*observation{}}, nil
}

// Lead watches for one term, until the context is done.
func (w *Watcher) Lead(ctx context.Context, term uint64) {
	w.reset(map[string]*environment{})
	defer w.reset(nil)
	var serving sync.WaitGroup
	defer serving.Wait()
	serving.Go(func() { w.serveRequests(ctx) })
	lastRun := time.Now()
	lastTick := lastRun
	for clock.Tick(ctx, tick) {
		now := time.Now()
		w.repay(now.Sub(lastTick))
		lastTick = now
		state := w.config.Store.State()
		scheduled := now.Sub(lastRun) >= w.config.Interval
		for env := range state.Environments() {
			w.visit(ctx, term, env.Name, scheduled)
		}
		if scheduled {
			lastRun = time.Now()
		}
	}
}

func (w *Watcher) reset(environments map[string]*environment) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.environments = environments
	clear(w.early)
}

// visit records the missing keys, columns and baselines of an environment and, in a scheduled run, its findings.
func (w *Watcher) visit(ctx context.Context, term uint64, name string, scheduled bool) {
	state := w.config.Store.State()
	current, release, ok := w.active(state, name)
	if !ok {
		return
	}
	defer release()
	layers := w.follow(current)
	var changed []fsm.LayerRows
	for known := range state.WatchedLayers(name) {
		remains := fsm.LayerRows{Layer: known.Layer, FixedColumns: known.FixedColumns, SecuredTables: known.SecuredTables}
		if _, served := current.Layer(known.Layer); !served && !sameRecord(*known, remains) {
			changed = append(changed, remains)
		}
	}
	for _, layer := range current.Layers() {
		id := layer.Definition().ID
		stored := recordOf(state, name, id)
		next := fsm.LayerRows{Layer: id, Key: stored.Key, KeyTable: stored.KeyTable, FixedColumns: stored.FixedColumns, SecuredTables: stored.SecuredTables}
		if layers[id] != nil {
			next = w.update(ctx, layer, layers[id], stored, scheduled)
		}
		next = withKey(ctx, state, name, layer, next)
		next = withColumns(ctx, layer, next)
		next = withSecurity(ctx, state, layer, next)
		if !sameRecord(stored, next) {
			changed = append(changed, next)
		}
	}
	slices.SortFunc(changed, func(a, b fsm.LayerRows) int { return cmp.Compare(a.Layer, b.Layer) })
	w.propose(ctx, term, &pb.ObserveRows{Environment: name, Epoch: state.Meta().Epoch}, changed)
}

// update returns the next record of a layer.
func (w *Watcher) update(ctx context.Context, layer *registry.Layer, l *watched, stored fsm.LayerRows, scheduled bool) fsm.LayerRows {
	next := withDataTime(ctx, layer, w.withCurrentDigest(l, stored), w.config.ClusterTime())
	w.mu.Lock()
	l.dataChangedAt = next.DataChangedAt
	w.mu.Unlock()
	switch {
	case next.Definition != l.definition:
		next = w.takeBaseline(ctx, layer, l, next)
	case scheduled:
		next = w.run(ctx, layer, l, next)
	}
	return next
}

// active acquires the catalog of an environment, if this node serves its active version.
func (w *Watcher) active(state *fsm.State, name string) (current *registry.Catalog, release func(), ok bool) {
	env := state.Environment(name)
	if env == nil || env.Retired {
		return nil, nil, false
	}
	current, release, ok = w.config.Registry.Current(name)
	if ok && current.Digest() != env.Base().Digest {
		release()
		return nil, nil, false
	}
	return current, release, ok
}

func recordOf(state *fsm.State, environment, layer string) fsm.LayerRows {
	if known := state.LayerRows(environment, layer); known != nil {
		return *known
	}
	return fsm.LayerRows{Environment: environment, Layer: layer}
}

// follow returns the watched layers of a catalog by id. The map is never changed. It is empty if this node does not lead.
func (w *Watcher) follow(c *registry.Catalog) map[string]*watched {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.environments == nil || w.config.Interval == 0 {
		return nil
	}
	earlier := cmp.Or(w.environments[c.Environment()], &environment{})
	if earlier.digest == c.Digest() {
		return earlier.layers
	}
	layers := map[string]*watched{}
	for id, definition := range watchedDefinitions(c) {
		l := earlier.layers[id]
		if l == nil || l.definition != definition.digest {
			l = &watched{definition: definition.digest}
		}
		isPresent := func(digest string) bool { return slices.Contains(definition.legacy, digest) }
		l.legacyDigests = append(slices.DeleteFunc(l.legacyDigests, isPresent), definition.legacy...)
		layers[id] = l
	}
	w.environments[c.Environment()] = &environment{digest: c.Digest(), layers: layers}
	return layers
}

// takeBaseline returns the record with a new baseline, or unchanged if the table cannot be read now.
func (w *Watcher) takeBaseline(ctx context.Context, layer *registry.Layer, l *watched, known fsm.LayerRows) fsm.LayerRows {
	w.mu.Lock()
	seen := w.early[known.Environment][known.Layer]
	delete(w.early[known.Environment], known.Layer)
	l.previous = nil
	l.latest = nil
	w.mu.Unlock()
	if seen == nil || seen.definition != l.definition {
		seen, _ = w.observe(ctx, layer, l, forBaseline)
	}
	if seen == nil {
		return known
	}
	return seen.baseline(known)
}

// run returns the record after a scheduled run.
func (w *Watcher) run(ctx context.Context, layer *registry.Layer, l *watched, known fsm.LayerRows) fsm.LayerRows {
	seen, admitted := w.observe(ctx, layer, l, w.purposeOfRun(l, known))
	if !admitted {
		return known
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	previous := l.previous
	l.previous = nil
	if seen == nil { // the findings on record stay, and a new one has to be seen twice again
		return known
	}
	l.previous = seen.findings(known)
	return seen.confirm(known, previous)
}

func (w *Watcher) purposeOfRun(l *watched, known fsm.LayerRows) purpose {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range l.previous {
		if !slices.ContainsFunc(known.Findings, f.Same) {
			return toConfirm
		}
	}
	return onSchedule
}

// observe reads a layer if its budget allows that. The observation is nil if the table cannot be read now.
func (w *Watcher) observe(ctx context.Context, layer *registry.Layer, l *watched, why purpose) (seen *observation, admitted bool) {
	if layer.Failing() { // health reports that
		return nil, true
	}
	w.mu.Lock()
	admitted = l.admit(why)
	changedAt := l.dataChangedAt
	w.mu.Unlock()
	if !admitted {
		return nil, false
	}
	started := time.Now()
	var err error
	if layer.InDatabase() {
		seen, err = read(ctx, layer, l.definition, why, w.config.ClusterTime())
	} else {
		seen, err = readFiles(ctx, layer, l.definition, changedAt, w.config.ClusterTime())
	}
	if err != nil {
		w.config.Logger.DebugContext(ctx, "the rows of a layer cannot be read", "layer", layer.Definition().ID, "error", err)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	l.charge(time.Since(started))
	if seen != nil && why != forBaseline {
		l.latest = seen
	}
	return seen, true
}

// propose records changed layers. What fails to be recorded is found again in a later run.
func (w *Watcher) propose(ctx context.Context, term uint64, header *pb.ObserveRows, records []fsm.LayerRows) {
	for len(records) > 0 {
		command := proto.CloneOf(header)
		for size := 0; len(records) > 0 && size < maxCommandBytes; records = records[1:] {
			value := valueOf(records[0])
			size += proto.Size(value)
			command.Layers = append(command.Layers, value)
		}
		result, err := w.config.Proposer.Propose(ctx, term, &pb.Payload{Command: &pb.Payload_ObserveRows{ObserveRows: command}})
		if err == nil {
			err = result.Err()
		}
		if err != nil && ctx.Err() == nil {
			w.config.Logger.WarnContext(ctx, "findings about rows were not recorded", "environment", header.GetEnvironment(), "error", err)
		}
	}
}

func valueOf(record fsm.LayerRows) *pb.LayerRowsValue {
	value := &pb.LayerRowsValue{
		Layer: record.Layer, Definition: record.Definition, HadFeatures: record.HadFeatures,
		SecuredTables: record.SecuredTables, Key: record.Key, KeyTable: record.KeyTable,
		DataVersion: record.DataVersion, DataChangedAtMs: record.DataChangedAt,
	}
	for _, t := range record.FixedColumns {
		value.FixedColumns = append(value.FixedColumns, &pb.TableColumnsValue{Table: t.Table, Columns: t.Columns})
	}
	for _, f := range record.Findings {
		value.Findings = append(value.Findings, &pb.RowFindingValue{Code: f.Code, Subject: f.Subject, Message: f.Message})
	}
	return value
}

// sameRecord ignores the baseline's columns, which change only together with the definition.
func sameRecord(a, b fsm.LayerRows) bool {
	sameBaseline := a.Definition == b.Definition && a.HadFeatures == b.HadFeatures
	sameSecurity := len(a.SecuredTables) == len(b.SecuredTables)
	sameShape := a.Key == b.Key && a.KeyTable == b.KeyTable && len(a.FixedColumns) == len(b.FixedColumns) // tables are only added
	return sameBaseline && sameShape && sameSecurity && a.DataVersion == b.DataVersion && slices.Equal(a.Findings, b.Findings)
}
