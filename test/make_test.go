//go:build unix

package test

import (
	"go/build"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// standInGo is a script that replaces the go command while test.sh runs. For each `go test`, it records the arguments
// and fails without compiling anything.
const standInGo = `#!/bin/sh
case "$1 $2" in
  "test "*) IFS=';'; echo "$*" >>"$CALLS"; exit 1 ;;
  "list -test" | "list -deps" | "run "*) exit 0 ;;
esac
exec "$GO" "$@"
`

// goTestCalls runs test.sh with one argument, such as "slow", and returns the arguments of each `go test` that the
// script starts. No test really runs, because standInGo replaces the go command.
func goTestCalls(t *testing.T, run string) (calls [][]string) {
	t.Helper()
	realGo, err := exec.LookPath("go")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "go"), []byte(standInGo), 0o700); err != nil {
		t.Fatal(err)
	}
	record := filepath.Join(dir, "calls")
	command := exec.CommandContext(t.Context(), "bash", "../internal/tools/test.sh", run)
	command.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "GO="+realGo, "CALLS="+record, "CC=true")
	if output, err := command.CombinedOutput(); err == nil {
		t.Fatalf("test.sh %s passed although its tests failed:\n%s", run, output)
	}
	for line := range strings.Lines(source(t, record)) {
		calls = append(calls, strings.Split(strings.TrimSpace(line), ";")) // an argument may be empty
	}
	return calls
}

// A plain `go test ./...` skips a test that needs a build tag, and `make test` skips those with !quicktest.
// The target for that constraint must run them.
func TestTaggedTestsAreRunByTheirTarget(t *testing.T) {
	// A test belongs to the first target whose tags it has.
	type target struct {
		name  string
		tags  []string
		calls [][]string
	}
	targets := []target{
		{"test-system", []string{"system", "bulk"}, recipeOf(t, "test-system")},
		{"test-bulk", []string{"bulk"}, goTestCalls(t, "bulk")},
		{"test-slow", []string{"slow"}, goTestCalls(t, "slow")},
		{"test-system-short", []string{"system"}, goTestCalls(t, "system")},
		{"test-long", []string{"!quicktest"}, goTestCalls(t, "long")},
	}
	testName := regexp.MustCompile(`(?m)^func (Test\w+)\(\w+ \*testing\.T\)`)
	checked := map[string]int{}
	for path, content := range testFiles(t) {
		lacks := func(tag string) bool { return !hasBuildTag(content, tag) }
		i := slices.IndexFunc(targets, func(candidate target) bool { return !slices.ContainsFunc(candidate.tags, lacks) })
		if i < 0 || !isBuilt(t, path, "system,slow,bulk") { // the file may be for another operating system
			continue
		}
		for _, match := range testName.FindAllStringSubmatch(content, -1) {
			checked[targets[i].name]++
			runsIt := func(call []string) bool { return runsTest(t, call, path, match[1]) }
			if !slices.ContainsFunc(targets[i].calls, runsIt) {
				t.Errorf("make %s does not run %s of %s", targets[i].name, match[1], path)
			}
		}
	}
	if len(checked) != len(targets) {
		t.Errorf("no tests were found for some targets: %v", checked)
	}
}

// recipeOf returns the words of each command of a target in the Makefile.
func recipeOf(t *testing.T, target string) (calls [][]string) {
	t.Helper()
	_, recipe, _ := strings.Cut(source(t, "../Makefile"), "\n"+target+":")
	recipe, _, _ = strings.Cut(recipe, "\n\n")
	for line := range strings.Lines(strings.NewReplacer("'", "", "$$", "$").Replace(recipe)) {
		calls = append(calls, strings.Fields(line))
	}
	return calls
}

// isBuilt reports whether a build with these comma-separated tags has the file.
func isBuilt(t *testing.T, path, tags string) bool {
	t.Helper()
	config := build.Default
	config.BuildTags = strings.Split(tags, ",")
	built, err := config.MatchFile(filepath.Split("../" + path))
	if err != nil {
		t.Fatal(err)
	}
	return built
}

// runsTest reports whether `go test`, called with the given arguments, would run the test with this file and name.
func runsTest(t *testing.T, call []string, path, name string) bool {
	t.Helper()
	value := func(flag, fallback string) string {
		if i := slices.Index(call, flag); i >= 0 {
			return call[i+1]
		}
		return fallback
	}
	built := slices.Contains(call, "./"+filepath.Dir(path)) && isBuilt(t, path, value("-tags", ""))
	if !built {
		return false
	}
	selected := regexp.MustCompile(value("-run", "")).MatchString(name)
	skipped := regexp.MustCompile(value("-skip", "^$")).MatchString(name)
	return selected && !skipped
}

// Building an old release takes minutes, and it cannot run beside this build. Tests open what the recorder has stored.
func TestOnlyTheRecorderBuildsOldReleases(t *testing.T) {
	allowed := []string{"Binary", "Source", "Prepare", "Newest", "NewestVersion"}
	use := regexp.MustCompile(`\breleased\.([A-Z]\w*)`)
	for path, content := range sourceFiles(t, ".go") {
		if strings.HasPrefix(path, "test/compat/record/") || !strings.Contains(content, `/test/compat/released"`) {
			continue
		}
		for _, match := range use.FindAllStringSubmatch(content, -1) {
			if !slices.Contains(allowed, match[1]) {
				t.Errorf("%s uses %s: record a cluster of that release instead (test/compat/data/README.md)", path, match[0])
			}
		}
	}
}

func TestHelpBeginsWithTheTargetsForNewcomers(t *testing.T) {
	output, err := exec.CommandContext(t.Context(), "make", "-C", "..", "--no-print-directory", "help").Output()
	if err != nil {
		t.Fatal(err)
	}
	section, _, _ := strings.Cut(string(output), "\n\n")
	var targets []string
	for _, line := range strings.Split(section, "\n")[1:] {
		targets = append(targets, strings.Fields(line)[0])
	}
	if want := []string{"run", "build", "test", "lint", "ci"}; !slices.Equal(targets, want) {
		t.Errorf("make help begins with %q, want %q", targets, want)
	}
}

// testFiles returns the content of each test file in the module, keyed by the file's path from the repository's root.
func testFiles(t *testing.T) map[string]string {
	t.Helper()
	return sourceFiles(t, "_test.go")
}

// sourceFiles returns the content of the repository's files whose names have a suffix, by their paths.
func sourceFiles(t *testing.T, suffix string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(".."), ".", func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, suffix) {
			files[path] = source(t, "../"+path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func hasBuildTag(content, tag string) bool {
	firstLine, _, _ := strings.Cut(content, "\n")
	return strings.HasPrefix(firstLine, "//go:build ") && slices.Contains(strings.Fields(firstLine), tag)
}
