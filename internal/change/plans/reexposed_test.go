package plans

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model/modeltest"
)

func TestReexposedNamesHiddenRowsAndColumns(t *testing.T) {
	for _, test := range []struct{ active, target, want string }{
		{"x h=1 where a = 1", "x h=1", "x (rows)"},
		{"x h=1 name", "x h=1 name,phone", "x (columns)"},
		{"x h=1 name", "x h=1", "x (columns)"},
		{"x h=1", "x h=1; y g=2", "y (the whole layer)"},
		{"x db:redacted", "x db:homes", "x (its earlier source)"},
		{"x h=1", "x h=1 name where a = 1", ""},
		{"x h=2", "x h=1", ""},
	} {
		if got := strings.Join(Reexposed(modeltest.FromText(test.active), modeltest.FromText(test.target)), ", "); got != test.want {
			t.Errorf("%q back to %q: %q, want %q", test.active, test.target, got, test.want)
		}
	}
	if got := Reexposed(connected("x db:homes", "Host=b"), connected("x db:homes", "Host=a")); len(got) > 0 {
		t.Errorf("another host: %q", got)
	}
}
