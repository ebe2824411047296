// Package changelimit bounds how much of a layer may change without approval (I29). It is pure.
//
// Package pairing produces the [Counts] of a change, and the parser produces each layer's [Limits]. Usually a layer has
// one such value. After a rollback or a restore it also keeps those that were in effect before, and a change has to stay
// within all of them: see [Set].
package changelimit

import (
	"math"
	"regexp"
	"strconv"
	"strings"
)

// Limit is a percentage such as "30%", a count such as "12", or Any. The empty Limit is one that is not stated.
type Limit string

// Any allows every change.
const Any Limit = "any"

// A percentage limit always permits a minimum number of features to change, so that a small layer can still be edited.
// This number, the allowance, is a fifth of the layer's features, clamped to the range below.
const (
	leastAllowance = 1
	mostAllowance  = 4
)

var limitSyntax = regexp.MustCompile(`^(?:(\d{1,9})|(\d{1,6}(?:\.\d{1,4})?)\p{Zs}?%)$`)

// Parse reads a limit, and returns it in its canonical spelling.
func Parse(text string) (limit Limit, ok bool) {
	text = strings.TrimSpace(text)
	if strings.EqualFold(text, string(Any)) {
		return Any, true
	}
	match := limitSyntax.FindStringSubmatch(text)
	if match == nil {
		return "", false
	}
	number, _ := strconv.ParseFloat(match[1]+match[2], 64) // the syntax allows only numbers
	if match[1] != "" {
		return Count(int(number)), true
	}
	return percent(number), true
}

// Count returns the limit that allows exactly a number of features.
func Count(features int) Limit { return Limit(strconv.Itoa(features)) }

func percent(value float64) Limit { return Limit(strconv.FormatFloat(value, 'f', -1, 64) + "%") }

func (l Limit) isPercent() bool { return strings.HasSuffix(string(l), "%") }
func (l Limit) isCount() bool   { return l != "" && l != Any && !l.isPercent() }

// allowsAll reports whether the limit lets every feature change, in a layer of any size.
func (l Limit) allowsAll() bool { return l == Any || (l.isPercent() && l.number() >= 100) }

// number returns the count or the percentage. A limit that cannot be read allows nothing.
func (l Limit) number() float64 {
	number, _ := strconv.ParseFloat(strings.TrimSuffix(string(l), "%"), 64)
	return number
}

// allowed returns how many features may change in a layer with the given number of features. For a percentage, the
// result is at least `allowance`.
func (l Limit) allowed(features, allowance int) int {
	const perPercent = 10_000 // a percentage has up to four decimals, and integers are exact
	switch {
	case l == Any:
		return math.MaxInt
	case l.isPercent():
		parts := int64(math.Round(l.number() * perPercent))
		return max(allowance, int(parts*int64(features)/(100*perPercent)))
	}
	return int(l.number())
}

// above reports whether there is a layer size for which l allows more features than `other`. If `other` is a
// percentage, it is taken to allow at least `allowance` features, however small the layer is.
func (l Limit) above(other Limit, allowance int) bool {
	switch {
	case other == Any:
		return false
	case l == Any:
		return true
	case l.isPercent() == other.isPercent():
		return l.number() > other.number()
	case l.isPercent():
		return l.number() > 0 || other.number() < mostAllowance
	}
	return l.number() > float64(allowance)
}

// String returns the limit as a sentence has it.
func (l Limit) String() string { return strings.Replace(string(l), "%", " %", 1) }
