package cql

import (
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"
)

// The letters have one, two and three spellings, of different lengths in UTF-8, and some share their last byte.
func TestPatternsAgainstRegexp(t *testing.T) {
	letters := []string{"a", "A", "b", "k", "K", "\u212a", "ж", "Ж", "ö", "1", " ", "\ufffd"}
	random := rand.New(rand.NewPCG(1, 2))
	draw := func(from []string, most int) string {
		var text strings.Builder
		for range random.IntN(most + 1) {
			text.WriteString(from[random.IntN(len(from))])
		}
		return text.String()
	}
	matched := 0
	for range 3000 {
		text := draw(append([]string{"%", "%", "%", "%", "%", "_"}, letters...), 5)
		folded := random.IntN(2) == 0
		flags := map[bool]string{false: "(?s)", true: "(?is)"}[folded]
		reference := regexp.MustCompile(flags + "^" + strings.NewReplacer("%", ".*", "_", ".").Replace(text) + "$")
		pattern := parsePattern(text, folded)
		for range 20 {
			value := draw(append([]string{"\xff", "\xb6"}, letters...), 8)
			want := reference.MatchString(value)
			if pattern.matches(value) != want {
				t.Fatalf("%q matches %q, ignoring case %t: %t", value, text, folded, !want)
			}
			if want {
				matched++
			}
		}
	}
	if matched < 3000 {
		t.Errorf("only %d texts matched", matched)
	}
}

func TestSeekerSkipsToTheWholeLiteral(t *testing.T) {
	const text = "1 12 1-2 123 Main Street"
	for _, c := range []struct {
		pattern string
		folded  bool
		want    string
	}{
		{"%123 Main%", false, "123 Main Street"},
		{"%123 main%", true, "123 Main Street"},
		{"%street%", true, "Street"},
		{"%124%", false, ""},
	} {
		skipped := parsePattern(c.pattern, c.folded).seekers[0].seek(text)
		if text[skipped:] != c.want {
			t.Errorf("%q: the search resumes at %q, want %q", c.pattern, text[skipped:], c.want)
		}
	}
}

func TestIgnoringCaseAllocatesNothing(t *testing.T) {
	text := strings.Repeat("Grüße aus Köln, Жук. ", 100)
	pattern := parsePattern("%kölnx%", true)
	allocations := testing.AllocsPerRun(10, func() {
		if pattern.matches(text) || compareFolded(text, "grüße aus köln") <= 0 {
			t.Error("the text matches, or sorts before its beginning")
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations", allocations)
	}
}
