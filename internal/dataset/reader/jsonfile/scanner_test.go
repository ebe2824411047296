package jsonfile

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

// The scanner accepts what encoding/json accepts, and copies the same, wherever its window ends.
func FuzzScanner(f *testing.F) {
	const whole = ` {"a\u00e9\n": [1, -0.50e+3, 0, true, false, null, {}, []], "ö": "x y"} `
	for i := range len(whole) {
		f.Add(whole[:i])
		f.Add(whole[:i] + whole[i+1:])
		f.Add(whole[:i] + "0" + whole[i:])
	}
	f.Add(strings.Repeat("[", maxDepth+1) + strings.Repeat("]", maxDepth+1))
	f.Fuzz(func(t *testing.T, text string) {
		var want bytes.Buffer
		valid := json.Compact(&want, []byte(text)) == nil && utf8.ValidString(text)
		for _, window := range []int{1, 3, 1024} {
			s := scanner{in: strings.NewReader(text), window: make([]byte, 0, window)}
			s.value(0)
			accepted := s.token() == end && s.err == nil
			extended := strings.ContainsAny(text, "NI\x1e") && json.Valid(s.out)
			if (valid && (!accepted || string(s.out) != want.String())) || (!valid && accepted && !extended) {
				t.Fatalf("%q: %q, %v", text, s.out, s.err)
			}
		}
	})
}

func TestSearchAcrossWindows(t *testing.T) {
	for before := range 20 {
		text := strings.Repeat("c", before) + crsMark + "xx" + crsMark
		if count, first, err := search(strings.NewReader(text), crsMark, make([]byte, 7)); count != 2 || first != int64(before) || err != nil {
			t.Errorf("%s: %d, the first at %d, %v", text, count, first, err)
		}
	}
}
