package levenshtein

import "testing"

func TestDistance(t *testing.T) {
	for _, test := range []struct {
		a, b        string
		limit, want int
	}{
		{"", "", 5, 0},
		{"layer", "layer", 5, 0},
		{"", "abc", 5, 3},
		{"kitten", "sitting", 10, 3},
		{"saturday", "sunday", 10, 3},
		{"flaw", "lawn", 10, 2},
		{"ab", "ba", 10, 2},
		{"kitten", "sitting", 4, 3},
		{"kitten", "sitting", 2, 2},
		{"a", "abcdefgh", 3, 3},
		{"abcdefgh", "stuvwxyz", 3, 3},
	} {
		for _, pair := range [][2]string{{test.a, test.b}, {test.b, test.a}} {
			if got := Distance(pair[0], pair[1], test.limit); got != test.want {
				t.Errorf("Distance(%q, %q, %d) = %d, want %d", pair[0], pair[1], test.limit, got, test.want)
			}
		}
	}
}
