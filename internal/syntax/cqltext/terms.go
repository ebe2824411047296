package cqltext

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// maxDepth bounds the parentheses that Terms removes. Deeper ones stay part of their term.
const maxDepth = 32

// Tokens returns the tokens of a text up to its end, or up to its first mistake.
func Tokens(text string) (tokens []Token, err error) {
	for offset := 0; ; {
		t, err := Next(text, offset)
		if err != nil || t.Kind == End {
			return tokens, err
		}
		tokens = append(tokens, t)
		offset = t.End
	}
}

// IsProperty reports whether the token names a property in the text.
func (t Token) IsProperty(text string) bool {
	keywords := []string{"AND", "OR", "NOT", "IS", "NULL", "LIKE", "BETWEEN", "IN", "TRUE", "FALSE"}
	return t.Kind == Name || (t.Kind == Word && !t.IsCall(text) && !slices.ContainsFunc(keywords, t.IsWord))
}

// Term is one of the conditions that a filter joins with AND.
type Term struct {
	// Key is equal for terms that differ only in spacing, the case of keywords, the quotes around names, or outer
	// parentheses. Terms with equal keys select the same features. Digests of keys are stored.
	Key string
	// Unicode15Key is the Key that 0.12 computed, or "" if that is the same.
	Unicode15Key string
	// Properties are those that the term tests, without the geometry.
	Properties []string
}

// Terms splits a filter at its outermost ANDs. An empty filter and TRUE have no terms. A text that is not CQL2 is a
// single term, which equals only itself.
func Terms(text string) []Term {
	tokens, err := Tokens(text)
	if err != nil {
		return []Term{{Key: "invalid " + text}}
	}
	if len(tokens) == 0 {
		return nil
	}
	return split(text, tokens, 0)
}

func split(text string, tokens []Token, depth int) (terms []Term) {
	for _, part := range conjuncts(tokens) {
		switch {
		case len(part) == 1 && part[0].IsWord("TRUE"):
		case depth < maxDepth && parenthesized(part):
			terms = append(terms, split(text, part[1:len(part)-1], depth+1)...)
		default:
			term := newTerm(pinned.Current, text, part)
			if pinned.Differs(term.Key) {
				term.Unicode15Key = newTerm(pinned.Unicode15, text, part).Key
			}
			terms = append(terms, term)
		}
	}
	return terms
}

// conjuncts returns the operands of the outermost ANDs. OR binds less tightly, so a filter with an outermost OR is one
// operand.
func conjuncts(tokens []Token) (parts [][]Token) {
	start := 0
	depth := 0
	inBetween := false
	for i, t := range tokens {
		depth += nesting(t)
		switch {
		case depth != 0:
		case t.IsWord("OR"):
			return [][]Token{tokens}
		case t.IsWord("BETWEEN"):
			inBetween = true
		case t.IsWord("AND") && inBetween:
			inBetween = false
		case t.IsWord("AND"):
			parts = append(parts, tokens[start:i])
			start = i + 1
		}
	}
	return append(parts, tokens[start:])
}

func nesting(t Token) int {
	switch {
	case t.IsSign("("):
		return 1
	case t.IsSign(")"):
		return -1
	}
	return 0
}

// parenthesized reports whether the first token opens a parenthesis that the last one closes.
func parenthesized(tokens []Token) bool {
	depth := 0
	for i, t := range tokens {
		depth += nesting(t)
		if depth <= 0 {
			return i > 0 && i == len(tokens)-1
		}
	}
	return false
}

func newTerm(tables pinned.Tables, text string, tokens []Token) Term {
	var term Term
	words := make([]string, len(tokens))
	spatialDepth := 0 // of the parentheses of an S_INTERSECTS, whose only property is the geometry
	for i, t := range tokens {
		if spatialDepth > 0 || (i > 0 && tokens[i-1].IsWord("S_INTERSECTS")) {
			spatialDepth += nesting(t)
		}
		switch {
		case t.IsProperty(text):
			words[i] = "p" + tables.Quote(t.Text)
			if spatialDepth == 0 {
				term.Properties = append(term.Properties, t.Text)
			}
		case t.Kind == String:
			words[i] = "s" + tables.Quote(t.Text)
		default:
			words[i] = strings.ToUpper(t.Text)
		}
	}
	term.Key = strings.Join(words, " ")
	return term
}
