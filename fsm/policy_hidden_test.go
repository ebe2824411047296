package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// restoredIntoNewCluster returns a new cluster that serves the backup of another one.
func restoredIntoNewCluster(t *testing.T) *lab {
	from := newLab(t)
	from.deploy("production", "c1")
	l := newRestoreLab(t, "other", "lab")
	l.ok(l.restore(l.bringBackup(from.save(), 1000), false))
	return l
}

// I40: a new cluster cannot know what was hidden after its backup.
func TestRestoredEnvironmentIsPrivateUntilAHeadOrAResume(t *testing.T) {
	compare := func(l *lab) {
		l.ok(l.lead(&pb.CompareHead{
			Environment: "production", ExpectedSequence: l.env("production").Sequence, Head: digestOf("c2"), HiddenLayers: []string{"homes"},
		}))
	}
	for name, test := range map[string]struct {
		then       func(*lab)
		awaitsHead bool
		hidden     []string
	}{
		"a head":          {then: compare, hidden: []string{"homes"}},
		"a resume":        {then: func(l *lab) { l.ok(l.submit("ann", &pb.ResumeCommand{Environment: "production"})) }, awaitsHead: true},
		"a resume of all": {then: func(l *lab) { l.ok(l.submit("ann", &pb.ResumeCommand{All: true})) }, awaitsHead: true},
		"a deployment": {then: func(l *lab) {
			compare(l)
			l.pollAfterRestore("c2")
			id := l.commit("production", "c2")
			l.ok(l.beginWith("production", id, "x", "y"))
			l.ok(l.stage("production", "x", "y"))
			l.ok(l.activateWith("production", "x", "y"))
		}},
	} {
		l := restoredIntoNewCluster(t)
		if env := l.env("production"); !env.PrivateUntilResume || !env.AwaitsHead {
			t.Fatalf("after the restore: %+v", env)
		}
		test.then(l)
		if env := l.env("production"); env.PrivateUntilResume || env.AwaitsHead != test.awaitsHead || !slices.Equal(env.HiddenLayers, test.hidden) {
			t.Errorf("after %s: %+v", name, env)
		}
	}
}

// I37: a cluster that serves knows what it hides, so its readers lose nothing by a restore.
func TestRestoreIntoAServingClusterKeepsOnlyItsHiddenLayers(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1")
	backup := l.save()
	l.ok(l.lead(&pb.CompareHead{Environment: "production", ExpectedSequence: l.env("production").Sequence, HiddenLayers: []string{"homes"}}))
	l.ok(l.restore(l.bringBackup(backup, 1000), false))
	if env := l.env("production"); env.PrivateUntilResume || env.AwaitsHead || !slices.Equal(env.HiddenLayers, []string{"homes"}) {
		t.Errorf("%+v", env)
	}
}

// I40: /ogc never falls to the environment that happens to be first by name.
func TestNewClusterServesProductionByDefault(t *testing.T) {
	for want, names := range map[string][]string{
		"production": {"development", "production"},
		"Prod":       {"Dev", "Prod", "qa"},
		"live":       {"live"},
		"":           {"development", "live"},
	} {
		var environments []*pb.EnvironmentValue
		for _, name := range names {
			environments = append(environments, environment(name, plainPolicy()))
		}
		state := newLab(t, environments...).state
		if got := state.DefaultEnvironment(); got != want || state.LacksDefaultEnvironment() != (want == "") {
			t.Errorf("%q: got %q, want %q", names, got, want)
		}
	}
}

// I40: the first record of a table's columns is final, whatever happens to the layer.
func TestFixedColumnsAreRecordedOnce(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1")
	observe := func(columns ...*pb.TableColumnsValue) {
		layers := []*pb.LayerRowsValue{{Layer: "wells", FixedColumns: columns}}
		l.ok(l.lead(&pb.ObserveRows{Environment: "production", Epoch: l.state.Meta().Epoch, Layers: layers}))
	}
	backup := l.save()
	observe(&pb.TableColumnsValue{Table: "public.wells", Columns: []string{"name"}})
	observe(&pb.TableColumnsValue{Table: "public.wells", Columns: []string{"name", "email"}})
	observe() // the layer is removed
	l.ok(l.restore(l.bringBackup(backup, 1000), false))
	want := fsm.TableColumns{Table: "public.wells", Columns: []string{"name"}}
	got := l.state.LayerRows("production", "wells").FixedColumns
	if len(got) != 1 || got[0].Table != want.Table || !slices.Equal(got[0].Columns, want.Columns) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
