package seed

import (
	"flag"
	"maps"
	"os"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// LogCommand logs the shell command that repeats a test with the same environment variables, build tags and flags.
// `flags` are added at the end, so they override the flags that the test was started with.
//
// Get, Run and Each log the command themselves. A randomized test that uses none of them must call LogCommand at its
// start. For example, a test may take its seed from a flag, or use the property-testing library rapid.
//
// The command is logged immediately, and go test shows it if the test fails. Logging it from t.Cleanup, and only if the
// test has failed, would not work: a panic or a data race marks a test as failed only after its cleanups have run.
func LogCommand(t testing.TB, flags ...string) {
	t.Helper()
	logCommand(t, variables(), flags)
}

func logCommand(t testing.TB, variables map[string]string, flags []string) {
	t.Helper()
	build, ok := debug.ReadBuildInfo()
	if !ok {
		t.Fatal("the test binary has no build information")
	}
	var words []string
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		words = append(words, name+"="+shell.QuoteIfNeeded(variables[name]))
	}
	// Use the import path, so that the command works from any folder of the module.
	importPath := strings.TrimSuffix(build.Path, ".test")
	selection := []string{importPath, "-run", runPattern(t.Name())}
	if !slices.ContainsFunc(flags, func(f string) bool { return strings.HasPrefix(f, "-count=") }) {
		selection = append(selection, "-count=1") // or go test might show a cached pass
	}
	for _, word := range slices.Concat([]string{"go", "test"}, buildFlags(build), selection, testFlags(), flags) {
		words = append(words, shell.QuoteIfNeeded(word))
	}
	t.Log("to repeat this test:", strings.Join(words, " "))
}

// variables returns the environment variables that configure tests.
func variables() map[string]string {
	found := map[string]string{}
	for _, entry := range os.Environ() {
		name, value, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, "HONUA_TEST_") || strings.HasPrefix(name, "RAPID_") {
			found[name] = value
		}
	}
	return found
}

func buildFlags(build *debug.BuildInfo) (flags []string) {
	for _, setting := range build.Settings {
		switch setting.Key {
		case "-tags":
			flags = append(flags, "-tags="+setting.Value)
		case "-race":
			flags = append(flags, "-race")
		}
	}
	return flags
}

// testFlags returns the flags of this run that can change its outcome: the package's own flags, and -short, -cpu and -timeout.
func testFlags() (flags []string) {
	flag.Visit(func(f *flag.Flag) {
		name, ofGoTest := strings.CutPrefix(f.Name, "test.")
		value := f.Value.String()
		changesTimeout := name == "timeout" && value != "10m0s" // go test always passes a timeout, by default 10m
		if !ofGoTest || name == "short" || name == "cpu" || changesTimeout {
			flags = append(flags, "-"+name+"="+value)
		}
	})
	return flags
}

// runPattern returns the argument of -run that selects exactly one test or subtest.
func runPattern(name string) string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^") + "$"
}
