// Package glob matches slash-separated paths against the patterns of a configuration. A * stands for any characters of
// one name, and a ** between slashes for any number of folders. As in a shell, neither matches a dot at the beginning of
// a name. No other character is special, because real files have brackets and question marks in their names.
package glob

import (
	"slices"
	"strings"
)

// IsPattern reports whether a path has a wildcard.
func IsPattern(name string) bool { return strings.Contains(name, "*") }

// Pattern is a path that may have wildcards.
type Pattern struct {
	// prefix is the text before the first wildcard.
	prefix string
	parts  []string
}

// Compile prepares a clean, relative pattern.
func Compile(text string) Pattern {
	prefix, _, _ := strings.Cut(text, "*")
	parts := strings.Split(text, "/")
	if parts[len(parts)-1] == "**" {
		parts = append(parts, "*")
	}
	return Pattern{prefix: prefix, parts: slices.CompactFunc(parts, func(a, b string) bool { return a == "**" && b == "**" })}
}

// Match reports whether the pattern matches a file.
func (p Pattern) Match(file string) bool {
	return strings.HasPrefix(file, p.prefix) && slices.Contains(p.after(file), len(p.parts))
}

// enters reports whether the pattern can match files below a folder.
func (p Pattern) enters(folder string) bool {
	states := p.after(folder)
	return len(states) > 0 && states[0] < len(p.parts)
}

// after returns each number of parts that a path can use up, in ascending order. It follows all possibilities at once,
// because backtracking takes exponential time.
func (p Pattern) after(name string) []int {
	states := p.reach(nil, 0)
	for segment := range strings.SplitSeq(name, "/") {
		var next []int
		for _, at := range states {
			switch {
			case at == len(p.parts) || !matchName(p.parts[at], segment):
			case p.parts[at] == "**":
				next = p.reach(next, at)
			default:
				next = p.reach(next, at+1)
			}
		}
		slices.Sort(next)
		states = slices.Compact(next)
	}
	return states
}

func (p Pattern) reach(states []int, at int) []int {
	if at < len(p.parts) && p.parts[at] == "**" {
		return append(states, at, at+1)
	}
	return append(states, at)
}

func matchName(pattern, name string) bool {
	piece, pattern, more := strings.Cut(pattern, "*")
	if !more {
		return piece == name
	}
	if piece == "" && strings.HasPrefix(name, ".") {
		return false
	}
	name, found := strings.CutPrefix(name, piece)
	for found {
		piece, pattern, more = strings.Cut(pattern, "*")
		if !more {
			return strings.HasSuffix(name, piece)
		}
		_, name, found = strings.Cut(name, piece)
	}
	return false
}

// Set is a set of paths and patterns. Paths without a wildcard cost one lookup together.
type Set struct {
	files, folders map[string]bool
	patterns       map[string]Pattern
}

// NewSet prepares clean, relative patterns.
func NewSet(patterns ...string) *Set {
	s := &Set{files: make(map[string]bool, len(patterns)), folders: map[string]bool{}, patterns: map[string]Pattern{}}
	for _, text := range patterns {
		s.files[text] = true
		for folder := parent(text); folder != "" && !s.folders[folder]; folder = parent(folder) {
			s.folders[folder] = true
		}
		if IsPattern(text) {
			s.patterns[text] = Compile(text)
		}
	}
	return s
}

// parent returns the folder of a clean, relative path, or "".
func parent(name string) string { return name[:max(0, strings.LastIndexByte(name, '/'))] }

// Literal says that a file with this name exists. If the name is one of the patterns, it then means that file alone.
func (s *Set) Literal(file string) { delete(s.patterns, file) }

// Match reports whether a file is in the set.
func (s *Set) Match(file string) bool { return s.files[file] || s.any(Pattern.Match, file) }

// Enters reports whether files below a folder can be in the set.
func (s *Set) Enters(folder string) bool { return s.Names(folder) || s.any(Pattern.enters, folder) }

// Names reports whether a pattern spells out a folder.
func (s *Set) Names(folder string) bool { return s.folders[folder] }

func (s *Set) any(test func(Pattern, string) bool, name string) bool {
	for _, p := range s.patterns {
		if test(p, name) {
			return true
		}
	}
	return false
}
