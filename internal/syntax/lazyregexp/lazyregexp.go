// Package lazyregexp compiles a regular expression when it is first used. Package-level variables need that, because every
// child process would otherwise compile the expressions of the whole program.
package lazyregexp

import (
	"regexp"
	"sync"
)

// New returns a function that compiles the pattern once, and panics like regexp.MustCompile.
func New(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
