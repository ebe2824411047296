package levenshtein

import "testing"

func TestSuggestNamesTheNearestKnownName(t *testing.T) {
	known := []string{"title", "table", "geometryType"}
	for name, want := range map[string]string{
		"tabel":        `; did you mean "table"?`,
		"GEOMETRYTYPO": `; did you mean "geometryType"?`,
		"description":  "",
		"":             "",
	} {
		if got := Suggest(name, known); got != want {
			t.Errorf("Suggest(%q) = %q, want %q", name, got, want)
		}
	}
}
