package capture

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// This file builds the strings that identify a database table. fsm.State.TableHistory compares these strings to find
// every fsm.CapturedTable that refers to the same table.

// relationIn returns the identifier of a table or view, in the form "schema.name@/digest". The digest is computed from
// the database's name alone, because the same database may be read with another role or move to other hosts. The slash
// keeps these identifiers apart from the "table@digest" identifiers of originOf, whose digest also depends on the role.
func relationIn(database, relation string) string {
	return fmt.Sprintf("%s@/%.8x", relation, sha256.Sum256([]byte(database)))
}

// relationOf is like relationIn, but derives the identifier of `table` from the configuration alone. It has to guess the
// schema of an unqualified name, so the database may resolve the name to a different table or view.
func relationOf(source *model.DataSource, table string) string {
	return relationIn(connstring.DatabaseName(source.ConnectionString), qualifiedName(source, table))
}

func qualifiedName(source *model.DataSource, table string) string {
	name := strings.ReplaceAll(table, `"`, "")
	if strings.Contains(name, ".") {
		return name
	}
	return connstring.DefaultSchema(source.ConnectionString) + "." + name
}

// RelationNames returns the "schema.name" of each identifier that a capture records, sorted.
func RelationNames(relations []string) (names []string) {
	for _, relation := range relations {
		names = append(names, strings.TrimSuffix(relation, "@"+databaseOf(relation)))
	}
	return sortedSet(names)
}

// RefersTo reports whether a read of the table has found a foreign key to another table.
func (t *Table) RefersTo(read Read, other *Table) bool {
	return len(read.Referenced) > 0 && slices.Contains(read.Referenced, qualifiedName(other.Source, other.Layers[0].Table)) &&
		connstring.DatabaseName(t.Source.ConnectionString) == connstring.DatabaseName(other.Source.ConnectionString)
}

// originOf returns the origin of `table`, which is the identifier by which 0.8.0 matches captures to erasures. It has
// the form "table@digest". The digest covers the connection string of `source`, except for the hosts.
func originOf(source *model.DataSource, table string) string {
	return fsm.CaptureOrigin(table, connstring.DigestWithoutHosts(source.ConnectionString))
}

// databaseOf returns the part after the "@" in a result of relationIn or originOf, which identifies the database.
func databaseOf(name string) string { return name[strings.LastIndex(name, "@")+1:] }

func (t *Table) layerIDs() (ids []string) {
	for _, layer := range t.Layers {
		ids = append(ids, model.Fold(layer.ID))
	}
	return ids
}

// Identity returns what the configuration says about the table's identity: the ids of its layers, and its identifier from
// relationOf. It leaves BaseTables empty, because only the database knows which tables a view reads.
func (t *Table) Identity() *pb.TableIdentity {
	return &pb.TableIdentity{Layers: t.layerIDs(), Relations: []string{relationOf(t.Source, t.Layers[0].Table)}}
}

// Identify returns the table's Identity, extended by what the database reported when the table was read: the resolved
// name of the table, and the tables from which its rows come. The second result is the identifier (see relationIn) for
// the resolved name.
func (t *Table) Identify(read capturefile.Source) (id *pb.TableIdentity, relation string) {
	id = t.Identity()
	if read.Relation == "" { // the table does not fit its layers
		return id, ""
	}
	relation = relationIn(read.Database, read.Relation)
	id.Relations = slices.Compact(append(id.Relations, relation))
	for _, name := range read.BaseTables {
		id.BaseTables = append(id.BaseTables, relationIn(read.Database, name))
	}
	return id, relation
}

// spelling records how one version's configuration names the table of a PostgreSQL layer. The table may be captured or
// live. The fields `name`, `relation` and `origin` hold the results of the functions Name, relationOf and originOf.
type spelling struct {
	layer, name, relation, origin string
	active                        bool
}

// spellingsIn returns a spelling for each PostgreSQL layer in the versions of env with the given digests. It skips a version
// that cannot be read.
func spellingsIn(versions *planning.Versions, state *fsm.State, env *fsm.Environment, digests []string) (found []spelling) {
	for _, digest := range digests {
		version, err := versions.Stored(state, env.Name, digest)
		if err != nil || version.Model == nil {
			continue
		}
		for _, layer := range layersOf(version.Model) {
			if source, _ := version.Model.DataSource(layer.DataSource); source.Type == model.TypePostgreSQL {
				found = append(found, spelling{
					layer: model.Fold(layer.ID), name: Name(layer), active: digest == env.Base().Digest,
					relation: relationOf(&source, layer.Table), origin: originOf(&source, layer.Table),
				})
			}
		}
	}
	return found
}

// Identities returns the identity of each captured table of env, keyed by fsm.CapturedTable.Name. An fsm.CapturedTable
// written before the upgrade to 0.9.0 stores no identity, so Identities derives one from the retained versions.
func Identities(versions *planning.Versions, state *fsm.State, env *fsm.Environment) map[string]*pb.TableIdentity {
	ids := map[string]*pb.TableIdentity{}
	complete := state.FormatEnabled(format.Floor) // only the upgrade marks the old records as Unidentified
	for t := range state.CapturedTables(env.Name) {
		ids[t.Name] = &pb.TableIdentity{Layers: slices.Clone(t.Layers), Relations: slices.Clone(t.Relations), BaseTables: t.BaseTables}
		complete = complete && !t.Unidentified
	}
	if complete || len(ids) == 0 {
		return ids
	}
	spellings := spellingsIn(versions, state, env, env.Kept)
	served := map[string]bool{}
	for _, s := range spellings {
		served[s.layer] = served[s.layer] || (s.active && ids[s.name] != nil)
	}
	for _, s := range spellings {
		id := ids[s.name]
		if id == nil {
			continue
		}
		id.Relations = sortedSet(id.GetRelations(), []string{s.relation})
		if s.active || !served[s.layer] { // a layer belongs to the table that it reads now
			id.Layers = sortedSet(id.GetLayers(), []string{s.layer})
		}
	}
	return ids
}

// Subject is the set of tables that a command refers to when it names a layer. The layer need not be captured now: it may read
// a live table, or be disabled or removed.
type Subject struct {
	// Active is the captured table that the layer reads now, or nil.
	Active *Table
	// Records describe the layer's current and former tables. A table that was captured under several names has one
	// element for each name.
	Records []*fsm.CapturedTable

	// `own` has the elements of Records under which this layer itself was captured, now or earlier. `latest` has those
	// elements of `own` that list the layer's id or have the name of the layer's table. The other elements of `own` are
	// tables that the layer read before, which the elements of `latest` list as their Predecessors.
	own, latest []*fsm.CapturedTable
	// `spellings` says how the active version names the layer's table. If the active version lacks the layer, the names
	// come from the retained versions.
	spellings []spelling
}

// Find returns the Subject for `wanted`, which is the id of a layer or the name of a captured table. It returns nil if
// the environment has no such layer or table.
func Find(versions *planning.Versions, state *fsm.State, env *fsm.Environment, wanted string) *Subject {
	s := &Subject{}
	active, _ := Active(versions, state, env) // without the version, tables are known by their records alone
	s.Active, _ = TableOf(active, wanted)
	s.Active = cmp.Or(s.Active, Named(active, wanted))
	layer := model.Fold(wanted)
	for _, digests := range [][]string{{env.Base().Digest}, env.Kept} { // try the active version first, to save parsing
		s.spellings = slices.DeleteFunc(spellingsIn(versions, state, env, digests), func(one spelling) bool {
			return one.layer != layer && one.name != wanted
		})
		if len(s.spellings) > 0 {
			break
		}
	}
	id := &pb.TableIdentity{Layers: []string{layer}}
	names := []string{wanted}
	for _, one := range s.spellings {
		id.Relations = append(id.Relations, one.relation)
		names = append(names, one.name)
	}
	for _, name := range sortedSet(names) {
		for _, record := range state.TableHistory(env.Name, name, id).Records() {
			if record.Name == name || slices.Contains(record.Layers, layer) {
				s.latest = appendNew(s.latest, record)
				s.addOwn(state, record)
			}
			s.Records = appendNew(s.Records, record)
		}
	}
	if len(s.Records) == 0 && len(s.spellings) == 0 {
		return nil
	}
	return s
}

func (s *Subject) addOwn(state *fsm.State, record *fsm.CapturedTable) {
	for _, name := range append([]string{record.Name}, record.Predecessors...) {
		if known := state.CapturedTable(record.Environment, name); known != nil {
			s.own = appendNew(s.own, known)
			s.Records = appendNew(s.Records, known)
		}
	}
}

// WasCaptured reports whether the state has a record of a table that was captured for this layer.
func (s *Subject) WasCaptured() bool { return len(s.own) > 0 }

// Captures returns the captures of the layer's current and former tables, newest first. It omits a table that is in use
// only by other layers.
func (s *Subject) Captures(state *fsm.State) (all []*fsm.Capture) {
	for _, record := range s.Records {
		ofOtherLayers := record.Use != nil && !slices.Contains(s.latest, record)
		if !ofOtherLayers {
			all = slices.AppendSeq(all, state.Captures(record.Environment, record.Name))
		}
	}
	slices.SortFunc(all, func(a, b *fsm.Capture) int { return cmp.Compare(b.Ordinal, a.Ordinal) })
	return all
}

// Readable returns the names of those tables in s for which a user can run honua capture take: the table of the active
// version, and any table that has to be captured before a waiting deployment or rollback can proceed.
func (s *Subject) Readable(versions *planning.Versions, state *fsm.State, env *fsm.Environment) (names []string) {
	var missing []*Table
	if s.Active == nil {
		missing = awaitedTables(versions, state, env)
	}
	for _, record := range s.Records {
		isActive := s.Active != nil && record.Name == s.Active.Name
		if isActive || Named(missing, record.Name) != nil || slices.Contains(env.Waiting, record.RefusedFor) {
			names = append(names, record.Name)
		}
	}
	return names
}

// awaitedTables returns the tables that have to be captured before an approved deployment or a rollback can proceed.
func awaitedTables(versions *planning.Versions, state *fsm.State, env *fsm.Environment) (tables []*Table) {
	if env.Operation != nil {
		choice, _ := ForOperation(versions, state, env) // a version that cannot be read needs no capture
		tables = choice.Missing()
	}
	for _, id := range env.Waiting {
		if d := state.Deployment(id); d.State == fsm.Pending {
			choice, _ := ForDeployment(versions, state, d)
			tables = append(tables, choice.Missing()...)
		}
	}
	return tables
}

func appendNew(records []*fsm.CapturedTable, record *fsm.CapturedTable) []*fsm.CapturedTable {
	if slices.Contains(records, record) {
		return records
	}
	return append(records, record)
}

// sortedSet returns the distinct strings of all lists, sorted.
func sortedSet(lists ...[]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(text string) bool { return slices.Contains(b, text) })
}
