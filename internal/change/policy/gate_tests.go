package policy

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

const (
	// DefaultTestTimeout is how long a gate waits for a result, unless it has a testTimeout.
	DefaultTestTimeout = 2 * time.Hour
	// maxTests limits the tests of a gate.
	maxTests = 20
)

var testName = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,62}$`)

// TestNames returns the tests that a gate expects, sorted.
func (g Gate) TestNames() []string { return strings.Fields(g.Tests) }

// TestsExpire returns how long a gate waits for a result, before a person is asked.
func (g Gate) TestsExpire() time.Duration { return cmp.Or(g.TestTimeout, DefaultTestTimeout) }

// testList reads the names of tests, and returns them in the form of Gate.Tests.
func testList(f field) string {
	var names []string
	for _, item := range f.list() {
		if name, ok := item.text(); ok && testName.MatchString(name) {
			names = append(names, name)
		} else if ok {
			item.fail(model.CodeInvalid, "must be the name of a test: up to 63 lower-case letters, digits, hyphens and underscores")
		}
	}
	if len(names) > maxTests {
		f.fail(model.CodeInvalid, "is limited to %d tests", maxTests)
	}
	return joinTests(names)
}

func joinTests(names []string) string {
	slices.Sort(names)
	return strings.Join(slices.Compact(names), " ")
}

// TestsProblem returns the place of an environment's tests, for a cluster that cannot obey them yet. d may be nil.
func (d *Document) TestsProblem(environment string) (problem model.Problem, found bool) {
	entry := d.For(environment)
	if entry == nil || entry.After == nil || entry.After.Tests == "" {
		return model.Problem{}, false
	}
	return model.Problem{Position: d.positions[environment], Field: "environments." + environment + ".after", Message: "tests"}, true
}
