package fsm

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// The state machine treats change limits as opaque strings, so the test uses plain words for them.
func TestI29OnlyADeploymentReplacesChangeLimits(t *testing.T) {
	deployed := &Active{Kind: Deploy, ChangeLimits: "present", PreviousChangeLimits: "earlier"}
	rolledBack := &Active{Kind: Rollback, ChangeLimits: "present", PreviousChangeLimits: "earlier"}
	deployment := Operation{Kind: Deploy}
	manual := Operation{Kind: Rollback}
	automatic := Operation{Kind: Rollback, Automatic: true}
	for name, test := range map[string]struct {
		oldFormat          bool
		before             *Active
		op                 Operation
		want, wantPrevious string
	}{
		"a first deployment":                  {op: deployment, want: "own"},
		"a deployment":                        {before: deployed, op: deployment, want: "own", wantPrevious: "present"},
		"a manual rollback":                   {before: deployed, op: manual, want: "own\npresent"},
		"an automatic rollback":               {before: deployed, op: automatic, want: "earlier\nown"},
		"an automatic rollback of a rollback": {before: rolledBack, op: automatic, want: "own\npresent"},
		"a rollback to limits in effect":      {before: &Active{ChangeLimits: "own\npresent"}, op: manual, want: "own\npresent"},
		"the format of 0.7.0":                 {oldFormat: true, before: deployed, op: deployment},
	} {
		c := newChange(New(), Entry{}, nil)
		c.meta.Format = format.ChangeLimits
		if test.oldFormat {
			c.meta.Format = format.Captures
		}
		var got Active
		c.carryChangeLimits(test.before, &got, &test.op, []string{"own"})
		if got.ChangeLimits != test.want || got.PreviousChangeLimits != test.wantPrevious {
			t.Errorf("%s: got %q after %q, want %q after %q",
				name, got.ChangeLimits, got.PreviousChangeLimits, test.want, test.wantPrevious)
		}
	}
}

func TestI29RestoreKeepsTheChangeLimitsOfBothStates(t *testing.T) {
	saved := &Environment{Active: &Active{ChangeLimits: "saved"}}
	for name, test := range map[string]struct {
		present *Environment
		want    string
	}{
		"a cluster in use":                 {&Environment{Active: &Active{ChangeLimits: "present"}}, "present\nsaved"},
		"an environment without a version": {&Environment{}, "saved"},
		"a new environment":                {nil, "saved"},
	} {
		var got Active
		got.keepChangeLimits(saved, test.present)
		if got.ChangeLimits != test.want {
			t.Errorf("%s: got %q, want %q", name, got.ChangeLimits, test.want)
		}
	}
}
