package spelling

import (
	"strings"
	"testing"
)

func TestSimilarAllowsTwoEditsOrAThirdOfAName(t *testing.T) {
	for length, edits := range map[int]int{1: 0, 2: 1, 3: 1, 4: 2, 8: 2, 9: 3, 11: 3, 12: 4, 256: 85} {
		name := strings.Repeat("ä", length)
		near := name + strings.Repeat("b", edits)
		tooShort := strings.Repeat("ä", length-edits-1)
		if got := Similar(name, []string{near + "b", near, tooShort}); len(got) != 1 || got[0] != near {
			t.Errorf("a name of %d characters has %d similar ones, want only that with %d edits", length, len(got), edits)
		}
	}
}
