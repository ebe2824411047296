package excerpt

import (
	"strings"
	"testing"
)

func TestLongTextsAreCutBetweenCharacters(t *testing.T) {
	for _, test := range []struct {
		text                 string
		limit                int
		wantBytes, wantRunes string
	}{
		{"", 0, "", ""},
		{"Bern", 4, "Bern", "Bern"},
		{"Basel", 4, "Base…", "Base…"},
		{"Zürich", 2, "Z…", "Zü…"},
		{"Zürich", 6, "Züric…", "Zürich"},
	} {
		if got := Bytes(test.text, test.limit); got != test.wantBytes {
			t.Errorf("Bytes(%q, %d) is %q, want %q", test.text, test.limit, got, test.wantBytes)
		}
		if got := Runes(test.text, test.limit); got != test.wantRunes {
			t.Errorf("Runes(%q, %d) is %q, want %q", test.text, test.limit, got, test.wantRunes)
		}
	}
}

func TestQuoteCutsLongTextsBetweenCharacters(t *testing.T) {
	long := strings.Repeat("x", 63)
	for text, want := range map[string]string{
		"a\nb":     `"a\nb"`,
		long + "y": `"` + long + `y"`,
		long + "ü": `"` + long + `"…`,
	} {
		if got := Quote(text); got != want {
			t.Errorf("Quote(%q) = %s, want %s", text, got, want)
		}
	}
}

func TestFitCountsTheEllipsis(t *testing.T) {
	for text, want := range map[string]string{"": "", "Köln": "Köln", "Zürich": "Zür…"} {
		if got := Fit(text, 4); got != want {
			t.Errorf("Fit(%q) = %q, want %q", text, got, want)
		}
	}
}
