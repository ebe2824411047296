package captures_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
)

// This part of the oracle tracks approvals, rejections and rollbacks per database table. It does not matter through
// which layer, data source or database role the table is read.

// tableKey identifies a database table within one environment.
type tableKey struct{ env, table string }

// tableHistory records which rows of a table an environment has published, and which were rejected or rolled back.
type tableHistory struct {
	// refused has the rows that were rejected or rolled back, and that still need approval to be published. The key is
	// the row's whole value, so a row that is edited or moved gets a different key.
	refused map[row]bool
	// shown has every row value that the table's layers have ever served.
	shown map[row]bool
	// last is the version and capture with which the table was last served. approveAlways says whether `approval:
	// always` was in effect then.
	last          view
	approveAlways bool
}

func (m *oracle) table(env, name string) *tableHistory {
	key := tableKey{env, name}
	if m.tables[key] == nil {
		m.tables[key] = &tableHistory{refused: map[row]bool{}, shown: map[row]bool{}}
	}
	return m.tables[key]
}

// readersOf returns the layers of an environment that are served from captures of a table.
func (m *oracle) readersOf(env, table string) []*layerHistory {
	return slices.DeleteFunc(slices.Clone(m.layers), func(layer *layerHistory) bool {
		return layer.env != env || layer.table != table || layer.absent || layer.live
	})
}

// noteRejection adds the rows of the rejected capture c to tableHistory.refused, except those that were served before or
// that the layer's filter hides. If c was taken for a commit that switches a layer from table X to table Y, the rows are
// added for both tables, because a rejection applies to the layer as well as to the table.
func (m *oracle) noteRejection(state *fsm.State, c *fsm.Capture, byDigest map[string]version) {
	v := byDigest[state.Environment(c.Environment).Base().Digest]
	if owner := state.Deployment(c.DeploymentID); owner != nil {
		v = byDigest[owner.Digest]
	}
	tables := []string{tableOf(c)}
	for _, layer := range m.layers {
		sameID := v.has(layer.id) && v.id(layer.id) == layer.version.id(layer.id)
		if layer.env == c.Environment && layer.capture != nil && sameID && v.table(layer.id) == tableOf(c) {
			tables = append(tables, layer.table)
		}
	}
	for _, name := range tables {
		table := m.table(c.Environment, name)
		for _, r := range visible(m.db.file(c.SHA256), v.filtered) {
			if !table.shown[r] && !slices.Contains(table.last.rows, r) {
				table.refused[r] = true
			}
		}
	}
	m.endRefusalsOfCorrectedTables()
}

// endRefusalsOfCorrectedTables clears tableHistory.refused for each database table that again has exactly the rows of a
// published capture. If the rejected rows are loaded again later, they need approval only if they exceed the change
// limits.
func (m *oracle) endRefusalsOfCorrectedTables() {
	for key, table := range m.tables {
		rows := m.db.rows(key.table)
		isPresent := func(published []row) bool { return slices.Equal(published, rows) }
		if len(table.refused) > 0 && slices.ContainsFunc(m.published[key.env], isPresent) {
			clear(table.refused)
		}
	}
}

// noteUpgrade runs when the cluster upgrades its state from the format of 0.8.0 to that of 0.9.0. The old format
// remembers less than the oracle does: for example, it forgets the rejections of a table that no layer reads.
// noteUpgrade makes the oracle forget the rejections, rollbacks and table history that the old format has lost. The
// cluster must still enforce everything else after the upgrade.
func (m *oracle) noteUpgrade(state *fsm.State) {
	m.upgraded = true
	for key, table := range m.tables {
		readers := m.readersOf(key.env, key.table)
		if len(readers) == 0 {
			*table = tableHistory{refused: map[row]bool{}, shown: table.shown}
			continue
		}
		if record := state.CapturedTable(key.env, readers[0].version.tableName(readers[0].id)); record.Rejected == "" && !record.AfterRollback {
			clear(table.refused)
		}
	}
	clear(m.tablesOfLayer)
	for _, layer := range m.layers {
		if layer.capture != nil {
			m.tablesOfLayer[layerKey{layer.env, layer.version.id(layer.id)}] = map[string]bool{layer.table: true}
		}
	}
}

// refusedFor returns the rejected or rolled-back rows that the change c must not publish without approval.
func (m *oracle) refusedFor(c change) map[row]bool {
	refused := maps.Clone(m.table(c.layer.env, c.next.table).refused)
	if last := c.layer.lastCaptured; last.capture != nil && last.version.id(c.layer.id) == c.next.version.id(c.layer.id) {
		maps.Copy(refused, m.table(c.layer.env, last.table).refused) // a refusal follows its layer to another table
	}
	return refused
}

// followTables updates the table histories for the log entry e. It must run before the layer histories are updated.
func (m *oracle) followTables(e *entry) {
	for _, c := range e.changes {
		table := m.table(c.layer.env, c.next.table)
		if c.next.capture == nil {
			continue
		}
		table.refused = m.refusedFor(c)
		switch {
		case c.isNew && c.cause == byCaptureRollback:
			for _, r := range c.layer.shown() {
				table.refused[r] = true
			}
		case c.isNew && m.capture(c.next.captureID()).approved():
			clear(table.refused)
		}
		if c.isNew {
			m.published[c.layer.env] = append(m.published[c.layer.env], c.next.rows)
		}
		table.last = c.next
		table.approveAlways = c.approveAlways()
	}
	for _, c := range e.changes { // last, because two layers can share the table
		table := m.table(c.layer.env, c.next.table)
		for _, r := range c.next.shown() {
			table.shown[r] = true
			delete(table.refused, r)
		}
		if c.isNew && m.capture(c.next.captureID()).approved() && c.cause != byCaptureRollback {
			clear(table.refused)
		}
		if c.cause == byCaptureRollback {
			// Remove the rolled-back rows from m.published. Otherwise endRefusalsOfCorrectedTables would find that the
			// database has the rows of a published capture, and clear the refused values.
			undone := func(rows []row) bool { return slices.Equal(rows, c.layer.rows) }
			m.published[c.layer.env] = slices.DeleteFunc(m.published[c.layer.env], undone)
			for _, r := range c.next.rows {
				delete(table.refused, r)
			}
		}
	}
}

// eachUnreviewedCapture returns a function for the field check.atEntry. That function calls `rule` for each new capture
// that is published without approval, unless a capture rollback created it.
func eachUnreviewedCapture(rule func(*oracle, change) error) func(*oracle, *entry) error {
	return eachChange(func(m *oracle, c change) error {
		if history := m.capture(c.next.captureID()); !c.isNew || history.isRollback || history.approved() {
			return nil
		}
		return rule(m, c)
	})
}

func checkNoValueIsRefused(m *oracle, c change) error {
	refused := m.refusedFor(c)
	if c.revives { // a newly served view inherits the refusals of its base table, and vice versa
		own := m.table(c.layer.env, c.next.table)
		for _, other := range []string{viewOf(c.next.table), baseTableOf(c.next.table)} {
			for r := range m.table(c.layer.env, other).refused {
				refused[r] = refused[r] || !(own.shown[r] || slices.Contains(own.last.rows, r))
			}
		}
	}
	for _, r := range c.next.shown() {
		if refused[r] && !slices.Contains(c.layer.shown(), r) {
			return fmt.Errorf("the value %+v was rejected or rolled back", r)
		}
	}
	return nil
}

// checkRevivedTable checks an unapproved capture of a table that is served again after a time in which no layer used it.
// If the rows differ from those that were last served, the difference must be within the change limits. If the table was
// last served with `approval: always`, the rows must not differ at all.
func checkRevivedTable(m *oracle, c change) error {
	table := m.table(c.layer.env, c.next.table)
	// Skip a layer that has switched tables. Its new capture is compared with the capture of its previous table instead.
	if !c.revives || table.last.capture == nil || c.layer.capture != nil || c.layer.lastCaptured.captureID() != table.last.captureID() {
		return nil
	}
	old := visible(table.last.rows, c.next.version.filtered)
	switch {
	case slices.Equal(old, c.next.shown()):
	case table.approveAlways:
		return errors.New("every change needed approval")
	default: // readers do not care whether the cluster has retained that capture
		if excess := c.next.ownLimits().exceeded(old, c.next.shown(), c.next.shown()); excess != "" {
			return errors.New(excess)
		}
	}
	return nil
}
