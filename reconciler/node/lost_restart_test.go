package node

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func (l *lab) complete(layer string) {
	l.t.Helper()
	l.begin("points.geojson", layer)
	l.activate()
	l.finish()
}

// I3: a node that was away for long has served an activation that the cluster no longer retains.
func TestActivationIsLostOnlyIfTheStateContradictsIt(t *testing.T) {
	l := newLab(t)
	l.lead(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{
		HistoryLimit: 2,
		Environments: []*pb.EnvironmentValue{{Name: l.focus, Branch: "main", Policy: &pb.PolicyValue{Canonical: []byte("{}")}}},
	}}}})
	layers := []string{"a", "b", "c", "d", "e", "f"}
	for _, layer := range layers {
		l.complete(layer)
	}
	state := l.store.State()
	newest := uint64(len(layers))
	if state.Activation(l.focus, 1) != nil {
		t.Fatal("the state still has the first activation")
	}
	for name, test := range map[string]struct {
		change func(*Entry)
		lost   bool
	}{
		"the newest":                {func(*Entry) {}, false},
		"one beyond the newest":     {func(e *Entry) { e.ActivationIndex++ }, true},
		"another version":           {func(e *Entry) { e.Digest = "other" }, true},
		"another, earlier version":  {func(e *Entry) { e.ActivationIndex-- }, true},
		"one that left the history": {func(e *Entry) { e.ActivationIndex = 1 }, false},
		"an unknown environment":    {func(e *Entry) { e.Environment = "other" }, true},
		"after a lost restore":      {func(e *Entry) { e.Epoch++ }, true},
		"before a restore":          {func(e *Entry) { e.Epoch--; e.ActivationIndex++ }, false},
		"a removed environment":     {func(e *Entry) { e.Environment = "other"; e.Phase = removed }, false},
	} {
		entry := Entry{
			Environment: l.focus, Epoch: state.Meta().Epoch, ActivationIndex: newest, Digest: l.environment().Active.Digest,
		}
		test.change(&entry)
		if lost := entry.isMissingFrom(state); lost != test.lost {
			t.Errorf("%s: lost is %t", name, lost)
		}
	}
}

// lostInTwoEnvironments returns a lab whose cluster has lost the second activation of both its environments.
func lostInTwoEnvironments(t *testing.T) *lab {
	t.Helper()
	l := newLabOf(t, "one", "two")
	deployBoth := func(layer string) {
		for _, name := range []string{"one", "two"} {
			l.focus = name
			l.complete(layer)
		}
	}
	deployBoth("roads")
	before := l.store.State()
	deployBoth("rivers")
	n := l.open()
	defer n.Close()
	if err := n.findLostActivations(t.Context()); err != nil {
		t.Fatal(err)
	}
	l.catchUp(n)
	l.store = fsm.NewStore(before)
	l.index = before.Index()
	return l
}

// I3: the node finds two lost activations, and restarts before it can report them.
func TestUnreportedActivationsSurviveARestartOnce(t *testing.T) {
	for name, test := range map[string]struct {
		// follows makes the first process serve the cluster's versions, which replaces the evidence in the journal.
		follows bool
		alter   func(*Config)
		want    int
	}{
		"still in the journal":     {false, func(*Config) {}, 2},
		"no longer in the journal": {true, func(*Config) {}, 2},
		"after a rejoin":           {true, func(c *Config) { c.Incarnation = "i2" }, 2},
		"after a recovery":         {true, rewriteCheckpoint(t, "timeline", "before"), 2},
		"in a new cluster":         {true, rewriteCheckpoint(t, "clusterId", "lost"), 0},
	} {
		t.Run(name, func(t *testing.T) {
			l := lostInTwoEnvironments(t)
			restart := func() *Node {
				n := l.open()
				if err := n.findLostActivations(t.Context()); err != nil {
					t.Fatal(err)
				}
				return n
			}
			first := restart()
			if test.follows {
				l.catchUp(first)
			}
			if err := first.Close(); err != nil {
				t.Fatal(err)
			}

			l.alter = func(c *Config) {
				c.Cluster = labCluster{l: l}
				test.alter(c)
			}
			n := restart()
			defer n.Close()
			if got := n.unreportedWarnings(); len(got) != test.want {
				t.Errorf("the warnings are %q, want %d", got, test.want)
			}
			n.reportLostActivations(t.Context())
			for env := range l.store.State().Environments() {
				if env.DecisionLost() != (test.want > 0) {
					t.Errorf("%s has the pause %+v", env.Name, env.Pause)
				}
			}
			if got := n.unreportedWarnings(); len(got) > 0 {
				t.Errorf("after the reports, the warnings are %q", got)
			}
		})
	}
}

// I3
func TestEachLostActivationIsNotedOnce(t *testing.T) {
	n := newLab(t).open()
	defer n.Close()
	for i, test := range []struct {
		entry Entry
		want  int
	}{
		{Entry{Environment: "one", ActivationIndex: 2, Digest: "a"}, 1},
		{Entry{Environment: "two", ActivationIndex: 2, Digest: "a"}, 2},
		{Entry{Environment: "one", ActivationIndex: 3, Digest: "a"}, 3},
		{Entry{Environment: "one", ActivationIndex: 2, Digest: "b"}, 4},
		{Entry{Environment: "one", ActivationIndex: 2, Digest: "a", Recovered: true}, 4},
	} {
		n.addUnreported(t.Context(), test.entry)
		if got := n.unreportedActivations(); len(got) != test.want {
			t.Errorf("after entry %d: %+v, want %d entries", i, got, test.want)
		}
	}
}
