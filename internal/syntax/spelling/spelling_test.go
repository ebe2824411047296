package spelling

import (
	"slices"
	"strings"
	"testing"
)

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

func TestSimilarListsTheNearestNameFirst(t *testing.T) {
	long := strings.Repeat("a", maxLength)
	known := []string{"Branch", "Brunch", "Environment", "PollIntervalSeconds", "id", "名前", long}
	for name, want := range map[string][]string{
		"brnch":              {"Branch", "Brunch"},
		"brunch":             {"Brunch", "Branch"},
		"Envronment":         {"Environment"},
		"PollIntervalSecond": {"PollIntervalSeconds"},
		"PollInterval":       nil,
		"x":                  nil,
		"住所":                 nil,
		long + "a":           nil,
	} {
		if got := Similar(name, known); !slices.Equal(got, want) {
			t.Errorf("Similar(%q) = %q, want %q", name, got, want)
		}
	}
}
