package fsm

import (
	"iter"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The codes of a RowFinding.
const (
	// FindingLayerEmpty is a layer that had features and has none.
	FindingLayerEmpty = "layer_empty"
	// FindingCheckFailed is a check that fails or cannot be evaluated.
	FindingCheckFailed = "check_failed"
	// FindingStale is a freshness check that fails.
	FindingStale = "stale"
)

// ReasonCheckFailed is the reason code of a deployment whose data fail a check.
const ReasonCheckFailed = "check_failed"

// LayerRows is what the leader has seen of the rows of a database layer. It is replicated, so that a new leader neither
// repeats nor forgets a finding. It affects neither health nor gates. From format 6 on.
type LayerRows struct {
	Environment, Layer string
	// Definition identifies the definition to which the baseline belongs. It is empty after a restore.
	Definition string
	// HadFeatures is the baseline. Columns was a part of it until format 12, and is only stored.
	HadFeatures bool
	Columns     []string
	Findings    []RowFinding
	// HadRowSecurity was a part of the baseline from format 7 to 13, and is only stored.
	HadRowSecurity bool
	// Key is the primary key that was detected for a layer without idColumn. Nodes keep to it while the layer reads KeyTable,
	// whatever happens to the baseline. From format 7 on.
	Key, KeyTable string
	// DataVersion identifies the files of a layer that has a freshness check, and DataChangedAt is when they last changed, in
	// Unix milliseconds. From format 7 on.
	DataVersion   string
	DataChangedAt int64
	// FixedColumns are what the layer publishes of each live table while it has no list of properties (I40). They outlive the
	// layer, because a rollback may bring it back. From format 13 on.
	FixedColumns []TableColumns
	// SecuredTables had row-level security while the layer read them (I40). They are sorted, and outlive the layer too. From
	// format 14 on.
	SecuredTables []string
}

// TableColumns are the columns that a table had when a layer first read it.
type TableColumns struct {
	Table   string
	Columns []string
}

var tableColumnsCodec = codec[TableColumns]{
	textField(1, func(t *TableColumns) *string { return &t.Table }),
	textsField(2, func(t *TableColumns) *[]string { return &t.Columns }),
}

// HasColumnsOf reports whether the columns of a table are recorded.
func (r *LayerRows) HasColumnsOf(table string) bool {
	return slices.ContainsFunc(r.FixedColumns, func(t TableColumns) bool { return t.Table == table })
}

// hasShape reports whether the record has anything that outlasts its baseline.
func (r *LayerRows) hasShape() bool {
	return r.Key != "" || len(r.FixedColumns) > 0 || len(r.SecuredTables) > 0
}

// fixColumns records the columns of the tables that have none yet. The first record is final.
func (r *LayerRows) fixColumns(tables ...TableColumns) {
	for _, t := range tables {
		if !r.HasColumnsOf(t.Table) {
			r.FixedColumns = append(slices.Clip(r.FixedColumns), t)
		}
	}
}

var layerRowsCodec = codec[LayerRows]{
	textField(1, func(r *LayerRows) *string { return &r.Environment }),
	textField(2, func(r *LayerRows) *string { return &r.Layer }),
	textField(3, func(r *LayerRows) *string { return &r.Definition }),
	flagField(4, func(r *LayerRows) *bool { return &r.HadFeatures }),
	textsField(5, func(r *LayerRows) *[]string { return &r.Columns }),
	listField(6, rowFindingCodec, func(r *LayerRows) *[]RowFinding { return &r.Findings }),
	textField(40, func(r *LayerRows) *string { return &r.Key }),
	textField(41, func(r *LayerRows) *string { return &r.KeyTable }),
	flagField(42, func(r *LayerRows) *bool { return &r.HadRowSecurity }),
	textField(43, func(r *LayerRows) *string { return &r.DataVersion }),
	numberField(44, func(r *LayerRows) *int64 { return &r.DataChangedAt }),
	listField(45, tableColumnsCodec, func(r *LayerRows) *[]TableColumns { return &r.FixedColumns }),
	textsField(46, func(r *LayerRows) *[]string { return &r.SecuredTables }),
}

// RowFinding is something that is wrong with the live rows of a layer.
type RowFinding struct {
	Code string
	// Subject tells findings with one code apart: it identifies the column or the check.
	Subject string
	// Message names the layer, and has counts but no values.
	Message string
}

var rowFindingCodec = codec[RowFinding]{
	textField(1, func(f *RowFinding) *string { return &f.Code }),
	textField(2, func(f *RowFinding) *string { return &f.Subject }),
	textField(3, func(f *RowFinding) *string { return &f.Message }),
}

// Same reports whether both are the same finding, perhaps with other counts.
func (f RowFinding) Same(o RowFinding) bool { return f.Code == o.Code && f.Subject == o.Subject }

// LayerRows returns the record of a layer, or nil.
func (s *State) LayerRows(environment, layer string) *LayerRows {
	return tablesOf(s).layerRows.get(join(environment, layer))
}

// WatchedLayers yields the records of an environment's database layers, sorted by layer.
func (s *State) WatchedLayers(environment string) iter.Seq[*LayerRows] {
	return tablesOf(s).layerRows.all(environment + "\x00")
}

// observeRows replaces the records of some layers. It emits one event for all new findings, and one for all that cleared.
func (c *change) observeRows(command *pb.ObserveRows) (Result, error) {
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	if command.GetEpoch() != c.meta.Epoch {
		return Result{}, refuse(ClassAborted, CodeStaleEpoch, "a backup was restored while the rows of environment %q were read", env.Name)
	}
	var raised, cleared findingList
	for _, value := range command.GetLayers() {
		next := &LayerRows{
			Environment: env.Name, Layer: value.GetLayer(), Definition: value.GetDefinition(),
			HadFeatures: value.GetHadFeatures(), Columns: value.GetColumns(),
		}
		if c.meta.Format >= format.FixedKeys {
			next.Key = value.GetKey()
			next.KeyTable = value.GetKeyTable()
		}
		if c.meta.Format >= format.RowSecurityBaselines {
			next.HadRowSecurity = value.GetHadRowSecurity()
		}
		if c.meta.Format >= format.DataTimes {
			next.DataVersion = value.GetDataVersion()
			next.DataChangedAt = value.GetDataChangedAtMs()
		}
		for _, f := range value.GetFindings() {
			next.Findings = append(next.Findings, RowFinding{Code: f.GetCode(), Subject: f.GetSubject(), Message: f.GetMessage()})
		}
		var before []RowFinding
		key := join(env.Name, next.Layer)
		if known := c.layerRows.get(key); known != nil {
			before = known.Findings
			next.FixedColumns = known.FixedColumns
			next.SecuredTables = known.SecuredTables
		}
		if c.meta.Format >= format.SecuredTables {
			next.SecuredTables = union(next.SecuredTables, value.GetSecuredTables())
		}
		if c.meta.Format >= format.FixedColumns {
			for _, t := range value.GetFixedColumns() {
				next.fixColumns(TableColumns{Table: t.GetTable(), Columns: t.GetColumns()})
			}
		}
		raised.addMissing(next.Layer, next.Findings, before)
		cleared.addMissing(next.Layer, before, next.Findings)
		if next.Definition == "" && !next.hasShape() {
			c.layerRows.drop(key)
		} else {
			c.layerRows.put(next)
		}
	}
	c.announceFindings(env, EventDataCleared, "environment.data_cleared", cleared)
	c.announceFindings(env, EventDataAlert, "environment.data_alert", raised)
	c.touch(env)
	return result(env, ""), nil
}

// findingList is the content of one event.
type findingList struct{ layers, messages []string }

// addMissing adds those findings of a layer that another list lacks.
func (l *findingList) addMissing(layer string, findings, other []RowFinding) {
	for _, f := range findings {
		if !slices.ContainsFunc(other, f.Same) {
			l.layers = append(l.layers, layer)
			l.messages = append(l.messages, f.Message)
		}
	}
}

func (c *change) announceFindings(env *Environment, kind EventKind, action string, list findingList) {
	if len(list.layers) == 0 {
		return
	}
	reason := strings.Join(list.messages, "; ")
	c.audit(action, env.Name, env.Name, "", shorten(reason))
	c.emit(Event{Kind: kind, Environment: env.Name, Reason: reason, Layers: eventLayers(slices.Compact(list.layers))})
}

// resetBaselines makes the leader take new baselines after a restore. The findings are those that people were told of.
// Keys and columns stay, the present ones before those of the backup, or else a restore could publish new ones.
func (c *change) resetBaselines(before *State) {
	for saved := range tablesOf(c.base).layerRows.all("") {
		c.layerRows.drop(join(saved.Environment, saved.Layer))
		if saved.hasShape() {
			c.layerRows.put(&LayerRows{
				Environment: saved.Environment, Layer: saved.Layer, Key: saved.Key, KeyTable: saved.KeyTable, FixedColumns: saved.FixedColumns,
				SecuredTables: saved.SecuredTables,
			})
		}
	}
	for known := range tablesOf(before).layerRows.all("") {
		next := &LayerRows{Environment: known.Environment, Layer: known.Layer, Findings: known.Findings, Key: known.Key, KeyTable: known.KeyTable}
		saved := c.base.LayerRows(known.Environment, known.Layer)
		if saved != nil && saved.Key != "" && saved.KeyTable != known.KeyTable { // the restored layer reads another table
			next.Key = saved.Key
			next.KeyTable = saved.KeyTable
		}
		next.FixedColumns = known.FixedColumns
		next.SecuredTables = known.SecuredTables
		if saved != nil {
			next.fixColumns(saved.FixedColumns...)
			next.SecuredTables = union(next.SecuredTables, saved.SecuredTables)
		}
		hasVersion := len(next.Findings) > 0 || next.hasShape()
		if hasVersion && c.environments.get(known.Environment) != nil {
			c.layerRows.put(next)
		}
	}
}
