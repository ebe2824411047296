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

// I37, I40: a cluster that serves withholds what the restore names, if that was compared with its active version.
func TestRestoreIntoAServingClusterWithholdsWhatItsCommandSays(t *testing.T) {
	compared := func(activation uint64) []*pb.WithheldValue {
		return []*pb.WithheldValue{{Environment: "production", Activation: activation, Entries: []string{"homes"}}}
	}
	for name, test := range map[string]struct {
		command *pb.RestoreBackup
		want    []string
	}{
		"compared":                       {&pb.RestoreBackup{Withheld: compared(2)}, []string{"homes"}},
		"compared with an older version": {&pb.RestoreBackup{Withheld: compared(1)}, []string{fsm.AllLayers}},
		"not compared":                   {&pb.RestoreBackup{}, []string{fsm.AllLayers}},
		"republished":                    {&pb.RestoreBackup{Withheld: compared(2), Republish: true}, nil},
	} {
		l := newLab(t)
		l.deploy("production", "c1")
		backup := l.save()
		l.deploy("production", "c2")
		test.command.UploadId = "u"
		test.command.Digest = l.bringBackup(backup, 1000)
		test.command.Reason = "a test"
		l.ok(l.submit("ann", test.command))
		if env := l.env("production"); env.PrivateUntilResume || env.AwaitsHead || !slices.Equal(env.HiddenLayers, test.want) {
			t.Errorf("%s: %+v", name, env)
		}
	}
}

// I40
func TestRepublishingEndsWhatIsWithheldOfTheNamedLayers(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1")
	withheld := []string{"homes" + fsm.ColumnSeparator + "phone", "homes2", "wells"}
	l.ok(l.lead(&pb.CompareHead{Environment: "production", ExpectedSequence: l.env("production").Sequence, HiddenLayers: withheld}))
	republish := func(reason string, layers ...string) fsm.Result {
		return l.submit("ann", &pb.RepublishCommand{Environment: "production", Reason: reason, Layers: layers})
	}
	l.refused(republish(""), fsm.ClassInvalid, fsm.CodeNoReason)
	l.refused(republish("why", "homes", "roads"), fsm.ClassPrecondition, fsm.CodeNotWithheld)
	l.ok(republish("why", "homes"))
	if got := l.env("production").HiddenLayers; !slices.Equal(got, withheld[1:]) {
		t.Errorf("%q stay withheld", got)
	}
	l.ok(republish("why"))
	l.refused(republish("why"), fsm.ClassPrecondition, fsm.CodeNotWithheld)
	l.replayed()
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
