package fsm

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxDormantTables limits how many CapturedTable records an environment retains for tables that are no longer in use
// (see CapturedTable.Dormant). Records that have a guard (see the type guards) are never dropped, and do not count
// towards the limit.
const maxDormantTables = 500

// TableHistory holds the CapturedTable records of one database table and of the tables related to it. A table can have
// several records, for example after its data source was renamed.
type TableHistory struct {
	// Same has the records of the table itself, whichever data source or database role reads it. If a record has the
	// name that was passed to State.TableHistory, that record comes first.
	Same []*CapturedTable
	// Former has the records of other tables that this table's layers used to read.
	Former []*CapturedTable

	// sharing has the records of any further tables that get rows from the same underlying table as this one, such as a
	// view of it.
	sharing []*CapturedTable
	tables  *tables
}

// TableHistory returns the records of a table and of the tables related to it. The caller identifies the table by
// `name`, `id` or both. `name` is a CapturedTable.Name, and `id` lists the table's layers and its names in the
// database. Approvals, erasures, rollbacks and the commands that look up a table by layer all call this method, so that
// they agree on which records belong to a table.
func (s *State) TableHistory(environment, name string, id *pb.TableIdentity) TableHistory {
	return tablesOf(s).history(environment, name, id)
}

func (t *tables) history(environment, name string, id *pb.TableIdentity) TableHistory {
	h := TableHistory{tables: t}
	relations := id.GetRelations()
	if own := t.capturedTables.get(join(environment, name)); own != nil {
		h.Same = append(h.Same, own)
		relations = slices.Concat(relations, own.Relations) // these add the name as the database resolved it
	}
	for other := range t.capturedTables.all(environment + "\x00") {
		switch {
		case other.Name == name:
		case intersect(other.Relations, relations):
			h.Same = append(h.Same, other)
		case intersect(other.Layers, id.GetLayers()):
			h.Former = append(h.Former, other)
		case intersect(other.BaseTables, id.GetBaseTables()):
			h.sharing = append(h.sharing, other)
		}
	}
	return h
}

// relativesOf returns the TableHistory of `table`. It omits the stored copy of `table` itself, because the caller's
// copy is newer.
func (t *tables) relativesOf(table *CapturedTable) TableHistory {
	id := &pb.TableIdentity{Layers: table.Layers, Relations: table.Relations, BaseTables: table.BaseTables}
	h := t.history(table.Environment, table.Name, id)
	h.Same = slices.DeleteFunc(h.Same, func(other *CapturedTable) bool { return other.Name == table.Name })
	return h
}

// Records returns the records of the table, and those of its layers' former tables.
func (h TableHistory) Records() []*CapturedTable { return slices.Concat(h.Same, h.Former) }

// LastPublished returns the most recently published capture of the tables in h.Records, or nil. The cluster may no longer
// retain that capture's file.
func (h TableHistory) LastPublished() (last *Capture) {
	for _, record := range h.Records() {
		published := h.tables.lastPublished(record)
		if published != nil && (last == nil || published.PublishedAt > last.PublishedAt) {
			last = published
		}
	}
	return last
}

func (t *tables) lastPublished(record *CapturedTable) *Capture {
	for _, use := range []*TableUse{record.Use, record.Previous} {
		if use != nil && use.CaptureID != "" {
			return t.captures.get(use.CaptureID)
		}
	}
	for capture := range t.capturesOf(record.Environment, record.Name) {
		if capture.State == CapturePublished {
			return capture
		}
	}
	return nil
}

// intersect reports whether the two lists have an element in common. Only the first has to be sorted.
func intersect(sorted, other []string) bool {
	return slices.ContainsFunc(other, func(text string) bool {
		_, found := slices.BinarySearch(sorted, text)
		return found
	})
}

// noteIdentity adds id.Layers and id.Relations to the same fields of t. If id.BaseTables is not empty, it replaces
// t.BaseTables.
func (t *CapturedTable) noteIdentity(id *pb.TableIdentity) {
	t.Layers = union(t.Layers, id.GetLayers())
	t.Relations = union(t.Relations, id.GetRelations())
	if len(id.GetBaseTables()) > 0 {
		t.BaseTables = union(id.GetBaseTables())
	}
}

// succession describes the switch from one version of an environment to the next, in an activation or a restore.
type succession struct {
	// before is the state in which the earlier version is active.
	before *State
	// uses is keyed by the names of the new version's captured tables. `layers` is the set of layers that read them.
	uses   map[string]*pb.CaptureUse
	layers map[string]bool
}

func newSuccession(before *State, uses []*pb.CaptureUse) succession {
	s := succession{before: before, uses: map[string]*pb.CaptureUse{}, layers: map[string]bool{}}
	for _, use := range uses {
		s.uses[use.GetTable()] = use
		for _, layer := range use.GetLayers() {
			s.layers[layer] = true
		}
	}
	return s
}

// succeed returns t, updated for the switch to the new version. The result lists the layers that read t in that
// version. If those layers used to read other tables, the result inherits the guards of those tables, and their fields
// Origins and Predecessors.
func (c *change) succeed(s succession, t CapturedTable) CapturedTable {
	use := s.uses[t.Name]
	predecessors := use.GetPredecessors()
	if c.meta.Format < format.TableIdentities {
		return s.before.asSuccessor(t, predecessors)
	}
	if t.Waiting == "" { // with a waiting capture, a deployment may still move these layers to t
		t.Layers = slices.DeleteFunc(slices.Clone(t.Layers), func(layer string) bool { return s.layers[layer] })
	}
	t.RefusedFor = ""
	if use == nil {
		t.AfterApproveAlways = t.guards().approveAlways
		return t
	}
	// If the old version did not use the table, the leader has not been reading it. The table's existing capture may then
	// contain rows that have since been deleted from the database, so request a new read (I30).
	if t.Use == nil && use.GetCaptureId() != t.Waiting {
		c.requestRead(&t)
	}
	t.Dormant = false
	t.Layers = union(t.Layers, use.GetLayers())
	relatives := tablesOf(s.before).relativesOf(&t)
	for _, other := range relatives.Records() {
		hadLayer := intersect(other.Layers, use.GetLayers())
		// If t was already in use, spreadGuard has given it each new guard of `other`. An approval may since have
		// cleared such a guard on t, and inheriting the guard again would undo that approval. So a table that was in
		// use inherits guards only if it takes over a layer from `other`.
		if !hadLayer && t.Use != nil {
			continue
		}
		t.inheritGuards(other)
		if hadLayer || s.uses[other.Name] == nil {
			predecessors = union(predecessors, []string{other.Name})
		}
	}
	t = s.before.asSuccessor(t, predecessors)
	t.AfterApproveAlways = t.AfterApproveAlways && !use.GetApproveAlways() // redundant while approval: always is set
	return t
}

// retireTable marks a table as Dormant when neither the active nor the previous version reads it. The cluster stops
// retaining the table's capture files, but not its record.
func (c *change) retireTable(t *CapturedTable) {
	t.Dormant = true
	for _, capture := range slices.Collect(c.capturesOf(t.Environment, t.Name)) {
		c.releaseCapture(capture)
	}
	c.decideTable(t)
}

// trimDormantTables retains the maxDormantTables most recently read dormant records, and drops the rest. It never drops
// a record that has a guard.
func (c *change) trimDormantTables(environment string) {
	dormant := slices.DeleteFunc(slices.Collect(c.capturedTables.all(environment+"\x00")), func(t *CapturedTable) bool {
		return !t.Dormant || t.guards() != guards{}
	})
	slices.SortStableFunc(dormant, func(a, b *CapturedTable) int { return cmp.Compare(b.ReadAt, a.ReadAt) })
	for _, t := range dormant[min(len(dormant), maxDormantTables):] {
		c.dropTable(t)
	}
}
