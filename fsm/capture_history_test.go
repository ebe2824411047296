package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// withTables returns a pending state change, in format.TableIdentities, that contains the given tables. Their
// environment defaults to production.
func withTables(tables ...CapturedTable) *change {
	c := newChange(New(), Entry{Index: 1}, nil)
	c.meta.Format = format.TableIdentities
	for _, t := range tables {
		t.Environment = cmp.Or(t.Environment, "production")
		c.capturedTables.put(&t)
	}
	return c
}

func namesOf(records []*CapturedTable) (names []string) {
	for _, t := range records {
		names = append(names, t.Name)
	}
	return names
}

func TestHistoryFindsATableByItsRelationAndItsLayers(t *testing.T) {
	c := withTables(
		CapturedTable{Name: "db:roads", Relations: []string{"public.roads@/1", "streets.roads@/1"}},
		CapturedTable{Name: "admin:streets.roads", Relations: []string{"streets.roads@/1"}},
		CapturedTable{Name: "db:old", Relations: []string{"public.old@/1"}, Layers: []string{"paths", "roads"}},
		CapturedTable{Name: "db:view", Relations: []string{"public.view@/1"}, BaseTables: []string{"streets.roads@/1"}},
		CapturedTable{Name: "archive:roads", Relations: []string{"public.roads@/2"}},
		CapturedTable{Name: "other:roads", Environment: "staging", Relations: []string{"public.roads@/1"}},
	)
	h := c.history("production", "db:roads", &pb.TableIdentity{Layers: []string{"roads"}, BaseTables: []string{"streets.roads@/1"}})
	got := fmt.Sprint(namesOf(h.Same), namesOf(h.Former), namesOf(h.sharing))
	if want := "[db:roads admin:streets.roads] [db:old] [db:view]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// I27: two data sources read the table roads, for example with different database roles, so the table has two names.
// After a rejection, captures under both names must need approval. Approving a capture must lift that requirement only
// for the name under which it was captured.
func TestRejectionGuardsEveryServedNameOfATableUntilItsOwnApproval(t *testing.T) {
	roads := []string{"public.roads@/1"}
	c := withTables(
		CapturedTable{Name: "web:roads", Relations: roads, Use: &TableUse{}},
		CapturedTable{Name: "staff:roads", Relations: roads, Use: &TableUse{}},
		CapturedTable{Name: "web:rivers", Relations: []string{"public.rivers@/1"}, Use: &TableUse{}},
	)
	rejected := func() []string {
		return namesOf(slices.DeleteFunc(slices.Collect(c.capturedTables.all("")), func(t *CapturedTable) bool { return t.Rejected == "" }))
	}
	web := *c.capturedTables.get(join("production", "web:roads"))
	c.noteRejection(&web, &Capture{ID: "bad"})
	c.decideTable(&web)
	if got := rejected(); !slices.Equal(got, []string{"staff:roads", "web:roads"}) {
		t.Errorf("the rejection guards %q", got)
	}

	next := web
	approved := &Capture{Required: 1}
	c.settleGuards(&next, approved)
	c.settleFormerNames(&next, approved)
	c.decideTable(&next)
	if got := rejected(); !slices.Equal(got, []string{"staff:roads"}) {
		t.Errorf("after an approval, it guards %q", got)
	}
}

// I27, I28: a view has the rows of its table, so a new layer on it could publish the rows that somebody refused.
func TestNewViewInheritsTheRejectionOrRollbackOfItsTable(t *testing.T) {
	roads := []string{"public.roads@/1"}
	for name, test := range map[string]struct {
		table CapturedTable
		want  guards
	}{
		"a rejection":      {CapturedTable{Rejected: "bad"}, guards{rejection: true}},
		"a rollback":       {CapturedTable{AfterRollback: true}, guards{rollback: true}},
		"approval: always": {CapturedTable{AfterApproveAlways: true}, guards{}},
	} {
		test.table.Name = "db:roads"
		test.table.BaseTables = roads
		c := withTables(test.table)
		view := &CapturedTable{Environment: "production", Name: "db:main_roads", BaseTables: roads}
		first := &Capture{DeploymentID: "adds the view"}
		if got := c.guardsOf(view, first); got != test.want {
			t.Errorf("after %s, a new view has the guards %+v, want %+v", name, got, test.want)
		}
		view.Use = &TableUse{}
		if got := c.guardsOf(view, first); got != (guards{}) {
			t.Errorf("after %s, a view that is already served has the guards %+v", name, got)
		}
	}
}

func TestOnlyUnguardedDormantTablesAreTrimmed(t *testing.T) {
	tables := []CapturedTable{{Name: "guarded", Dormant: true, AfterRollback: true}, {Name: "served"}, {Name: "oldest", Dormant: true}}
	for i := range maxDormantTables {
		tables = append(tables, CapturedTable{Name: fmt.Sprint(i), Dormant: true, ReadAt: 1})
	}
	c := withTables(tables...)
	c.trimDormantTables("production")
	left := namesOf(slices.Collect(c.capturedTables.all("")))
	if len(left) != len(tables)-1 || slices.Contains(left, "oldest") {
		t.Errorf("%d of %d tables are left", len(left), len(tables))
	}
}

func TestEarlierRemovalGuardsTheTablesThatItMayConcern(t *testing.T) {
	for name, test := range map[string]struct {
		file DataFile
		want []string
	}{
		"a capture":                  {DataFile{Path: "capture of db:roads"}, []string{"db:roads", `staff:public."roads"`}},
		"a capture of a former name": {DataFile{Path: "capture of old:rivers"}, []string{"db:rivers"}},
		"a file of the repository":   {DataFile{Path: "data/roads.csv"}, nil},
		"an unknown file":            {DataFile{}, []string{"db:rivers", "db:roads", `staff:public."roads"`}},
	} {
		c := withTables(CapturedTable{Name: "db:roads"}, CapturedTable{Name: `staff:public."roads"`},
			CapturedTable{Name: "db:rivers", Predecessors: []string{"old:rivers"}})
		test.file.SHA256 = "removed"
		test.file.RemovedAtMs = 1
		c.dataFiles.put(&test.file)
		c.upgradeCaptures()
		guarded := slices.DeleteFunc(slices.Collect(c.capturedTables.all("")), func(t *CapturedTable) bool { return !t.AfterRemoval })
		if got := namesOf(guarded); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
