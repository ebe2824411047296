package node

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
)

// beginWith takes a version to staging whose layer cities has one more member.
func (l *lab) beginWith(dialect model.Dialect, member string) {
	l.t.Helper()
	l.dialect = dialect
	l.beginRecorded(l.recordFiles(`{"datasources":[{"id":"files","type":"GeoJSON","connectionString":"points.geojson"}]}`,
		`{"services":[{"id":"s","title":"s","layers":[{"id":"cities","title":"c","datasource":"files","geometryType":"Point","srid":4326,`+member+`}]}]}`))
}

func TestStagingRefusesAccessThatWouldNotHold(t *testing.T) {
	for _, test := range []struct {
		dialect         model.Dialect
		auth            bool
		member, problem string
	}{
		{model.NewestDialect, true, `"access":"private"`, ""}, {model.NewestDialect, false, `"access":"private"`, "configure Auth"},
		{model.NewestDialect, false, `"access":"public"`, ""}, {model.Dialect(3), true, `"license":"CC0-1.0"`, ""},
		{model.Dialect(3), true, `"access":"private"`, "would be ignored"}, {model.Dialect(1), true, `"filter":"name = 'a'"`, "would be ignored"},
	} {
		l := newLab(t)
		n := l.open()
		n.config.IdentifiesReaders = test.auth
		stop := l.run(n)
		l.beginWith(test.dialect, test.member)
		response, err := n.Stage(t.Context(), l.question())
		if err != nil || response.GetAccepted() != (test.problem == "") || !strings.Contains(strings.Join(response.GetProblems(), " "), test.problem) {
			t.Errorf("%+v: %v, %v", test, response, err)
		}
		digest := l.environment().Operation.Digest
		model, _, _ := n.modelFromDisk(l.focus, digest)
		if err := n.checkAccess(l.focus, &fsm.Operation{Kind: fsm.Rollback, Digest: digest}, model); err != nil {
			t.Errorf("%+v as a rollback: %v", test, err)
		}
		stop()
	}
}

// A node that still serves the public version hides the layer as soon as it applies the entry. It continues doing so when
// later versions publish a part of the layer, also after a start without a leader.
func TestLateNodeKeepsRestrictions(t *testing.T) {
	l := newLab(t)
	n := l.open()
	stop := l.run(n)
	l.deploy(n)
	stop()
	n = l.open()
	old := l.environment().Active.Digest
	restricted := func(digest string) bool {
		entries, known := n.Restrictions(l.focus, digest)
		return known && slices.Contains(entries, "layer cities s")
	}
	for i, member := range []string{`"access":"private"`, `"filter":"name = 'a'"`, `"filter":"name = 'b'"`} {
		l.beginWith(model.NewestDialect, member)
		l.activate()
		l.finish()
		if active := restricted(l.environment().Active.Digest); !restricted(old) || active != (i == 0) {
			t.Errorf("after %s: the old version is restricted: %t, the active one: %t", member, restricted(old), active)
		}
	}
	if err := errors.Join(n.saveRestrictions(), n.Close()); err != nil {
		t.Fatal(err)
	}
	l.store = fsm.NewStore(fsm.New())
	l.caughtUp.Store(false)
	n = l.open()
	defer n.Close()
	if !restricted(old) {
		t.Error("a start forgets the restriction")
	}
}

func TestDeletedRestrictionsAreNoticed(t *testing.T) {
	for access, want := range map[string]bool{"public": true, "private": false} {
		l := newLab(t)
		n := l.open()
		replicated := l.store
		l.beginWith(model.NewestDialect, `"access":"`+access+`"`)
		l.activate()
		if err := errors.Join(n.saveRestrictions(), n.Close(), os.RemoveAll(n.restrictionsPath())); err != nil {
			t.Fatal(err)
		}
		start := func(store *fsm.Store, want bool) {
			l.store = store
			l.caughtUp.Store(store == replicated)
			n := l.open()
			_, known := n.Restrictions(l.focus, "")
			if err := errors.Join(n.saveRestrictions(), n.Close()); err != nil || known != want {
				t.Errorf("%s: known: %t, want %t; %v", access, known, want, err)
			}
		}
		start(fsm.NewStore(fsm.New()), want)
		start(replicated, true)
		start(fsm.NewStore(fsm.New()), true)
	}
}

// Until a node has caught up, only a later state of the same cluster replaces the restrictions on its disk.
func TestRestrictionsOnDiskOutlastAnOlderState(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer n.Close()
	l.caughtUp.Store(false)
	for name, test := range map[string]struct {
		saved    restrictionSet
		replaced bool
	}{
		"none":            {restrictionSet{}, true},
		"as old":          {restrictionSet{ClusterID: "c", Index: l.index}, true},
		"newer":           {restrictionSet{ClusterID: "c", Index: l.index + 1}, false},
		"another cluster": {restrictionSet{ClusterID: "other"}, false},
		"unreadable":      {restrictionSet{unknown: true}, false},
	} {
		n.restrictions.current.Store(&test.saved)
		if got := n.currentRestrictions(); (got != &test.saved) != test.replaced || (test.replaced && (got.ClusterID != "c" || got.Index != l.index)) {
			t.Errorf("%s: %+v", name, got)
		}
	}
	for _, other := range []restrictions{{Digest: "d"}, {Active: []string{"a"}}, {Other: []string{"a"}}} {
		if other.equal(restrictions{}) {
			t.Errorf("%+v would not be saved", other)
		}
	}
}

// I25
func TestOnlyChangedLayersFailStaging(t *testing.T) {
	const sources = `{"datasources":[{"id":"files","type":"GeoJSON","connectionString":"points.geojson"},{"id":"bus","type":"GeoJSON","connectionString":"buses.geojson"}]}`
	metadata := func(member string) string {
		const rest = `"title":"t","geometryType":"Point","srid":4326`
		return `{"services":[{"id":"s","title":"s","layers":[{"id":"buses","datasource":"bus",` + rest + `},{"id":"cities","datasource":"files",` + rest + member + `}]}]}`
	}
	for member, accepted := range map[string]bool{
		`,"access":"private"`: true, `,"description":"d"`: true, `,"idColumn":"name"`: true, `,"idColumn":"missing"`: false,
	} {
		l := newLab(t)
		buses := filepath.Join(l.dir, "data", "buses.geojson")
		if err := os.WriteFile(buses, []byte(`{"type":"FeatureCollection","features":[]}`), 0o600); err != nil {
			t.Fatal(err)
		}
		n := l.open()
		n.config.IdentifiesReaders = true
		stop := l.run(n)
		l.beginRecorded(l.recordFiles(sources, metadata("")))
		l.activate()
		l.awaitServing(n, 1)
		l.finish()
		if err := os.Remove(buses); err != nil {
			t.Fatal(err)
		}
		l.beginRecorded(l.recordFiles(sources, metadata(member)))
		if response, err := n.Stage(t.Context(), l.question()); err != nil || response.GetAccepted() != accepted {
			t.Errorf("%s: %v, %v", member, response, err)
		}
		stop()
	}
}
