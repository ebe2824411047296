package cql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/paulmach/orb"
)

// FoldedComparison compares a string property with a value by code point, after folding the case of both.
type FoldedComparison struct {
	Property, Type string
	Operator       Operator
	Value          string // folded already
}

// foldCase maps the characters that a case-insensitive Pattern treats as equal to one lowercase character.
func foldCase(c rune) rune {
	if unicode.SimpleFold(c) == c { // İ and ı have another case, but fold only in Turkish
		return c
	}
	return unicode.ToLower(unicode.ToUpper(c))
}

// Holds implements Node.
func (c *FoldedComparison) Holds(f Feature) bool {
	text, isText := keyOf(f.Value(c.Property), c.Type).(string)
	return isText && c.Operator.accepts(compareFolded(text, c.Value))
}

// compareFolded compares a text with a folded one. It folds only the characters up to the first difference.
func compareFolded(text, folded string) int {
	for _, char := range text {
		if folded == "" {
			return 1
		}
		other, size := utf8.DecodeRuneInString(folded)
		if order := cmp.Compare(foldCase(char), other); order != 0 {
			return order
		}
		folded = folded[size:]
	}
	return cmp.Compare(0, len(folded))
}

// Translation returns the arguments with which SQL's translate folds the property; lower would depend on the database's
// locale. It leaves out the characters whose folding cannot change their order relative to those of the value.
func (c *FoldedComparison) Translation() (from, to string) {
	letters := []rune(c.Value)
	slices.Sort(letters)
	var unfolded []rune
	for _, cased := range unicode.CaseRanges {
		for char := rune(cased.Lo); char <= rune(cased.Hi); char++ {
			folded := foldCase(char)
			next, _ := slices.BinarySearch(letters, min(char, folded))
			crossesLetter := next < len(letters) && letters[next] <= max(char, folded)
			if folded != char && crossesLetter {
				unfolded = append(unfolded, char)
			}
		}
	}
	return string(unfolded), strings.Map(foldCase, string(unfolded))
}

func (c *FoldedComparison) negate() Node {
	return &FoldedComparison{c.Property, c.Type, c.Operator.negate(), c.Value}
}

func (*FoldedComparison) bound() (orb.Bound, bool) { return orb.Bound{}, false }

func (c *FoldedComparison) writeKey(b *strings.Builder) {
	fmt.Fprintf(b, "{%q %q casei %s %q}", c.Property, c.Type, c.Operator, c.Value)
}
