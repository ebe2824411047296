package fsm

import (
	"regexp"
	"sync"
)

// matcher returns the test for a regular expression, and compiles that on first use. Counted repetitions are slow to
// compile, and every child process initialises this package.
func matcher(expression string) func(string) bool {
	compiled := sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
	return func(text string) bool { return compiled().MatchString(text) }
}
