package quantity

import (
	"strings"
	"testing"
)

func TestListsCountTheItemsBeyondTheLimit(t *testing.T) {
	names := []string{"a", "b", "c"}
	for _, test := range []struct {
		limit           int
		list, truncated string
	}{
		{1, "a and 2 more", "a|and 2 more"},
		{2, "a, b and 1 more", "a|b|and 1 more"},
		{3, "a, b, c", "a|b|c"},
	} {
		if got := strings.Join(Truncate(names, test.limit), "|"); got != test.truncated {
			t.Errorf("Truncate: got %q, want %q", got, test.truncated)
		}
		if got := List(names, test.limit); got != test.list {
			t.Errorf("List: got %q, want %q", got, test.list)
		}
	}
}
