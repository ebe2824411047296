package fsm_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

// I35. "c1" deploys a commit, "back" rolls back to the default target, and "to:c1" to that commit.
func TestReturnUndoesExactlyTheRollbacksSinceItsTarget(t *testing.T) {
	for _, test := range []struct{ steps, serves, defaultTarget, rolledBack string }{
		{"c1 c2 c3 back to:c3", "c3", "c2", ""},
		{"c1 c2 c3 back to:c3 back", "c2", "c1", "c3"},
		{"c1 c2 c3 back to:c3 back to:c3", "c3", "c2", ""},
		{"c1 c2 c3 back to:c3 c4 back", "c3", "c2", "c4"},
		{"c1 c2 c3 back to:c3 c4 back to:c4 back", "c3", "c2", "c4"},
		{"c1 c2 c3 c4 to:c1 to:c4", "c4", "c3", ""},
		{"c1 c2 c3 c4 back back to:c3", "c3", "c2", "c4"},
		{"c1 c2 c3 c4 back back to:c3 to:c4", "c4", "c3", ""},
		{"c1 c2 c3 c4 back back to:c4", "c4", "c3", ""},
		{"c1 c2 back c3 back to:c3", "c3", "c1", "c2"},
		{"c1 c2 back c3 back to:c2", "c2", "c1", "c3"},
		// A commit that was deployed since the rollback is rolled back as usual.
		{"c1 c2 back c3 to:c2 c4", "c4", "c2", "c3"},
	} {
		l := newLab(t)
		l.index += 200 // the lab skips its slowest checks in a long log
		ids := map[string]string{}
		for step := range strings.FieldsSeq(test.steps) {
			target, named := strings.CutPrefix(step, "to:")
			if !named && step != "back" {
				ids[step] = l.deploy("production", step)
				continue
			}
			l.ok(l.rollback("production", ids[target]))
			l.run("production", "")
		}
		env := l.env("production")
		target := l.state.PreviousVersion(env)
		if target == nil {
			t.Fatalf("%s: there is no default target", test.steps)
		}
		if env.Active.Commit != test.serves || target.Commit != test.defaultTarget {
			t.Errorf("%s: serves %s with the default target %s, want %s with %s",
				test.steps, env.Active.Commit, target.Commit, test.serves, test.defaultTarget)
		}
		for _, commit := range slices.Sorted(maps.Keys(ids)) {
			d := l.deployment(ids[commit])
			if (d.State == fsm.RolledBack) != strings.Contains(test.rolledBack, commit) {
				t.Errorf("%s: %s is %s", test.steps, commit, d.State)
			}
		}
	}
}
