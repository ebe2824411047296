package planning

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

func TestI24WeakeningFailsClosed(t *testing.T) {
	const gated = `{"after":{"environment":"staging"}}`
	stored := func(text string) *fsm.Policy { return &fsm.Policy{Canonical: []byte(text)} }
	for _, test := range []struct {
		current, next *fsm.Policy
		want          string
	}{
		{stored(`{}`), stored(`{"minimumApprovers":2}`), ""},
		{stored(`{"blackouts":[{"from":"2000-01-01","to":"2000-01-09","reason":"over"}]}`), stored(`{}`), ""},
		{stored(`{"blackouts":[{"from":"2030-01-01","to":"2030-01-09","reason":"to come"}]}`), stored(`{}`), "weakens blackouts"},
		{stored(`{"unknownControl":true}`), stored(`{}`), "cannot be compared"},
		{stored(`{}`), stored(`{"unknownControl":true}`), "cannot be compared"},
		{&fsm.Policy{Canonical: []byte(gated), After: &fsm.Gate{Environment: "staging"}}, stored(gated), "weakens after"},
	} {
		if got := Weakening(test.current, test.next, 1e12); got != test.want {
			t.Errorf("%s to %s: %q, want %q", test.current.Canonical, test.next.Canonical, got, test.want)
		}
	}
}
