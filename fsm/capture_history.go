package fsm

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/internal/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxDormantTables limits how many records an environment keeps of tables that no version needs and no guard protects.
const maxDormantTables = 500

// TableHistory is what an environment remembers of one database table. A table has a record for each name under which it
// was captured, and that name changes with the id of its data source and with its spelling.
type TableHistory struct {
	// Same are the records of the table itself, under any name and role. The one that was asked for is first, if it exists.
	Same []*CapturedTable
	// Former are those of other tables that its layers read last.
	Former []*CapturedTable

	// sharing are those of the remaining tables with a common base table, such as a view of it.
	sharing []*CapturedTable
	tables  *tables
}

// TableHistory answers which table a name and an identity stand for, and what an environment remembers of it. Approvals,
// erasures, rollbacks and the commands that take a layer all ask here. Either argument may be empty.
func (s *State) TableHistory(environment, name string, id *pb.TableIdentity) TableHistory {
	return tablesOf(s).history(environment, name, id)
}

func (t *tables) history(environment, name string, id *pb.TableIdentity) TableHistory {
	h := TableHistory{tables: t}
	relations := id.GetRelations()
	if own := t.capturedTables.get(join(environment, name)); own != nil {
		h.Same = append(h.Same, own)
		relations = slices.Concat(relations, own.Relations) // only a read knows how the database resolves the name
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

// relativesOf returns the history of a record without that record, of which the caller has a newer copy.
func (t *tables) relativesOf(table *CapturedTable) TableHistory {
	id := &pb.TableIdentity{Layers: table.Layers, Relations: table.Relations, BaseTables: table.BaseTables}
	h := t.history(table.Environment, table.Name, id)
	h.Same = slices.DeleteFunc(h.Same, func(other *CapturedTable) bool { return other.Name == table.Name })
	return h
}

// Records returns the records of the table, and those of its layers' former tables.
func (h TableHistory) Records() []*CapturedTable { return slices.Concat(h.Same, h.Former) }

// LastPublished returns the capture that readers of the table or of its layers got last, or nil. Its file may be gone.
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

// intersect reports whether a sorted list has an element of another list.
func intersect(sorted, other []string) bool {
	return slices.ContainsFunc(other, func(text string) bool {
		_, found := slices.BinarySearch(sorted, text)
		return found
	})
}

// noteIdentity adds what a read knows of a table to its record.
func (t *CapturedTable) noteIdentity(id *pb.TableIdentity) {
	t.Layers = union(t.Layers, id.GetLayers())
	t.Relations = union(t.Relations, id.GetRelations())
	if len(id.GetBaseTables()) > 0 {
		t.BaseTables = union(id.GetBaseTables())
	}
}

// succession is how the tables of an environment change with an activation or a restore.
type succession struct {
	// before is the state in which the earlier version is active.
	before *State
	// uses has the tables of the new version by name, and layers has their layers.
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

// succeed returns a copy of a record with what it inherits when the new version becomes active.
func (c *change) succeed(s succession, t CapturedTable) CapturedTable {
	use := s.uses[t.Name]
	predecessors := use.GetPredecessors()
	if c.meta.Format < format.TableIdentities {
		return s.before.asSuccessor(t, predecessors)
	}
	if t.Waiting == "" { // otherwise a waiting deployment may still give it these layers
		t.Layers = slices.DeleteFunc(slices.Clone(t.Layers), func(layer string) bool { return s.layers[layer] })
	}
	t.RefusedFor = ""
	if use == nil {
		t.AfterApproveAlways = t.guards().approveAlways
		return t
	}
	// Nobody has read the table while no layer showed it, so an earlier capture may have rows that were deleted (I30).
	if t.Use == nil && use.GetCaptureId() != t.Waiting {
		c.requestRead(&t)
	}
	t.Dormant = false
	t.Layers = union(t.Layers, use.GetLayers())
	relatives := tablesOf(s.before).relativesOf(&t)
	for _, other := range relatives.Records() {
		hadLayer := intersect(other.Layers, use.GetLayers())
		// A table that stays in use got the guards of its other names when those began, and may have ended its own since.
		if !hadLayer && t.Use != nil {
			continue
		}
		t.inheritGuards(other)
		if hadLayer || s.uses[other.Name] == nil {
			predecessors = union(predecessors, []string{other.Name})
		}
	}
	t = s.before.asSuccessor(t, predecessors)
	t.AfterApproveAlways = t.AfterApproveAlways && !use.GetApproveAlways() // the setting itself guards the table again
	return t
}

// retireTable releases the captures of a table that no version needs, and keeps its record.
func (c *change) retireTable(t *CapturedTable) {
	t.Dormant = true
	for _, capture := range slices.Collect(c.capturesOf(t.Environment, t.Name)) {
		c.releaseCapture(capture)
	}
	c.decideTable(t)
}

// trimDormantTables drops the dormant records beyond maxDormantTables that were read longest ago.
func (c *change) trimDormantTables(environment string) {
	dormant := slices.DeleteFunc(slices.Collect(c.capturedTables.all(environment+"\x00")), func(t *CapturedTable) bool {
		return !t.Dormant || t.guards() != guards{}
	})
	slices.SortStableFunc(dormant, func(a, b *CapturedTable) int { return cmp.Compare(b.ReadAt, a.ReadAt) })
	for _, t := range dormant[min(len(dormant), maxDormantTables):] {
		c.dropTable(t)
	}
}
