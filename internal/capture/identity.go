package capture

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/planning"
	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// This file spells the identity of a table. fsm.State.TableHistory decides by it which records are of the same table.

// relationIn names a relation of a database. A database is known by its name alone: a role does not make it another one,
// and it may move to other hosts. The slash keeps the result apart from the origins of format 8, which include the role.
func relationIn(database, relation string) string {
	return fmt.Sprintf("%s@/%.8x", relation, sha256.Sum256([]byte(database)))
}

// relationOf names the table of a layer, as far as the configuration tells.
func relationOf(source *model.DataSource, table string) string {
	name := strings.ReplaceAll(table, `"`, "")
	if !strings.Contains(name, ".") {
		name = connstring.DefaultSchema(source.ConnectionString) + "." + name
	}
	return relationIn(connstring.DatabaseName(source.ConnectionString), name)
}

// originOf is the name by which format 8 knows the captures of a table in a data source.
func originOf(source *model.DataSource, table string) string {
	return fsm.CaptureOrigin(table, connstring.DigestWithoutHosts(source.ConnectionString))
}

// databaseOf returns the part of a relation or an origin that names its database.
func databaseOf(name string) string { return name[strings.LastIndex(name, "@")+1:] }

func (t *Table) layerIDs() (ids []string) {
	for _, layer := range t.Layers {
		ids = append(ids, strings.ToLower(layer.ID))
	}
	return ids
}

// Identity returns what the configuration says about the table.
func (t *Table) Identity() *pb.TableIdentity {
	return &pb.TableIdentity{Layers: t.layerIDs(), Relations: []string{relationOf(t.Source, t.Layers[0].Table)}}
}

// Identify adds what a read has found to Identity, and returns the relation that was read.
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

// spelling is how a retained version names the table of a PostgreSQL layer, which may be live.
type spelling struct {
	layer, name, relation, origin string
	active                        bool
}

// spellingsIn returns the spellings of some versions of an environment. It skips a version that cannot be read.
func spellingsIn(versions *planning.Versions, state *fsm.State, env *fsm.Environment, digests []string) (found []spelling) {
	for _, digest := range digests {
		version, err := versions.Stored(state, env.Name, digest)
		if err != nil || version.Model == nil {
			continue
		}
		for _, layer := range layersOf(version.Model) {
			if source, _ := version.Model.DataSource(layer.DataSource); source.Type == model.TypePostgreSQL {
				found = append(found, spelling{
					layer: strings.ToLower(layer.ID), name: Name(layer), active: digest == env.Base().Digest,
					relation: relationOf(&source, layer.Table), origin: originOf(&source, layer.Table),
				})
			}
		}
	}
	return found
}

// Identities returns the identity of each record of an environment, by its name. Formats 7 and 8 recorded none, so theirs
// come from the retained versions.
func Identities(versions *planning.Versions, state *fsm.State, env *fsm.Environment) map[string]*pb.TableIdentity {
	ids := map[string]*pb.TableIdentity{}
	complete := state.FormatEnabled(format.TableIdentities)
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

// Subject is what a command means by a layer. The layer may be live, disabled or removed by now.
type Subject struct {
	// Active is the captured table that the layer reads now, or nil.
	Active *Table
	// Records are those of its present and former tables, each under all of its names.
	Records []*fsm.CapturedTable

	// own are the records under which the layer itself was captured, and latest those of them that no other has succeeded.
	own, latest []*fsm.CapturedTable
	// spellings are its tables in the configuration.
	spellings []spelling
}

// Find returns the subject for the id of a layer or the name of a captured table, or nil if the environment knows of no
// such table.
func Find(versions *planning.Versions, state *fsm.State, env *fsm.Environment, wanted string) *Subject {
	s := &Subject{}
	active, _ := Active(versions, state, env) // without the version, tables are known by their records alone
	s.Active, _ = TableOf(active, wanted)
	s.Active = cmp.Or(s.Active, Named(active, wanted))
	layer := strings.ToLower(wanted)
	for _, digests := range [][]string{{env.Base().Digest}, env.Kept} { // most layers are active, which saves parsing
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

// WasCaptured reports whether the layer has ever been read for a capture, as far as the environment remembers.
func (s *Subject) WasCaptured() bool { return len(s.own) > 0 }

// Captures returns the history of the subject, the newest capture first.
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

// Readable returns the names under which the leader would read the subject's tables on request: the active one, and those
// for which a deployment waits.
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

// awaitedTables returns the tables for whose captures an approved deployment or a rollback waits.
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

// sortedSet returns the distinct texts of some lists, sorted.
func sortedSet(lists ...[]string) []string {
	all := slices.Concat(lists...)
	slices.Sort(all)
	return slices.Compact(all)
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(text string) bool { return slices.Contains(b, text) })
}
