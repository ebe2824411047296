package policy

import (
	"slices"
	"strings"
	"testing"
)

func TestAllFeedsMergesBothListsWithoutRepetitions(t *testing.T) {
	for _, test := range []struct{ feeds, ofGate, want string }{
		{"", "", ""},
		{"buses", "", "buses"},
		{"", "trams", "trams"},
		{"ships trams", "buses trams", "buses ships trams"},
	} {
		p := Policy{Feeds: test.feeds, After: Gate{Feeds: test.ofGate}}
		if got := strings.Join(p.AllFeeds(), " "); got != test.want {
			t.Errorf("%q and %q: got %q, want %q", test.feeds, test.ofGate, got, test.want)
		}
	}
}

func TestEnvironmentHasTheFeedsOfEachOneThatWaitsForIt(t *testing.T) {
	d := &Document{Environments: map[string]Override{
		"staging":    {Feeds: new("buses")},
		"production": {Feeds: new("ships"), After: &Gate{Environment: "staging", Feeds: "trams"}},
		"partners":   {After: &Gate{Environment: "staging", Feeds: "bikes"}},
		"qa":         {Feeds: new("taxis")},
	}}
	for environment, want := range map[string]string{
		"staging": "bikes buses ships trams", "production": "ships trams", "qa": "taxis", "unknown": "",
	} {
		if got := strings.Join(slices.Sorted(slices.Values(d.Feeds(environment))), " "); got != want {
			t.Errorf("%s: got %q, want %q", environment, got, want)
		}
	}
}
