package fsm

import (
	"strconv"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// newerLowerCase returns the case pairs of Unicode 16 and 17, which Go 1.26 lacks.
func newerLowerCase() map[rune]rune {
	pairs := map[rune]rune{
		0x1C89: 0x1C8A, 0xA7CB: 0x0264, 0xA7CC: 0xA7CD, 0xA7DA: 0xA7DB, 0xA7DC: 0x019B,
		0xA7CE: 0xA7CF, 0xA7D2: 0xA7D3, 0xA7D4: 0xA7D5,
	}
	for i := range rune(22) { // Garay
		pairs[0x10D50+i] = 0x10D70 + i
	}
	for i := range rune(25) { // Beria Erfe
		pairs[0x16EA0+i] = 0x16EBB + i
	}
	return pairs
}

// I5: the pinned tables must know every pair that Go knows, or an author could approve under another letter case. If a
// later Go fails this test, add its pairs under a new format.
func TestPinnedLetterCaseIsThatOfUnicode17(t *testing.T) {
	newer := newerLowerCase()
	newerFolds := map[rune]rune{0x1FD3: 0x0390, 0x1FE3: 0x03B0, 0xFB05: 0xFB06} // since Unicode 15.1
	for r := range rune(unicode.MaxRune + 1) {
		lower := unicode.ToLower(r)
		other := unicode.SimpleFold(r)
		isNewer := true
		switch {
		case newer[r] != 0:
			lower = newer[r]
			other = newer[r]
		case newerFolds[r] != 0:
			other = newerFolds[r]
		default:
			isNewer = false
		}
		if lowerRune(r) != lower {
			t.Errorf("the lower case of %U is %U, want %U", r, lowerRune(r), lower)
		}
		folded := foldRune(r)
		if folded != foldRune(other) {
			t.Errorf("%U differs from %U", r, other)
		}
		if folded != r && !isNewer && !strings.EqualFold(string(r), string(folded)) {
			t.Errorf("%U equals %U", r, folded)
		}
	}
}

// Formats before 13 were released with strings.TrimSpace and strings.Fields.
func TestWhiteSpaceIsThatOfGo(t *testing.T) {
	for r := range rune(unicode.MaxRune + 1) {
		if isSpace(r) != unicode.IsSpace(r) {
			t.Errorf("%U is white space: %t", r, isSpace(r))
		}
	}
}

// I11: any release of Go writes a character either as it is, or as strconv.QuoteToASCII does.
func TestI11ReescapeHidesWhetherGoCanPrintACharacter(t *testing.T) {
	text := textRules{pinned: true}
	for r := rune(utf8.RuneSelf); r <= unicode.MaxRune; r++ {
		sampled := r < 0x3000 || r%61 == 0 || isInvisible(r)
		if !sampled || !utf8.ValidRune(r) {
			continue
		}
		printed := `"\\` + string(r) + `f"`
		escaped := strconv.QuoteToASCII(`\` + string(r) + "f")
		a := text.reescape(printed)
		b := text.reescape(escaped)
		if a != b || (a != printed && a != escaped) {
			t.Fatalf("%U becomes %+q or %+q", r, a, b)
		}
	}
}
