//go:build unix

package test

import (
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
  "test "*) echo "$@" >>"$CALLS"; exit 1 ;;
  "list -test" | "list -deps") exit 0 ;;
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
		calls = append(calls, strings.Fields(line))
	}
	return calls
}

func TestRunsContinueAfterAFailure(t *testing.T) {
	for run, want := range map[string]int{"short": 2, "race": 2, "long": 2} {
		if calls := goTestCalls(t, run); len(calls) != want {
			t.Errorf("test.sh %s called go test %d times, want %d: %q", run, len(calls), want, calls)
		}
	}
}

// Every test with the build tag "system" or "oldreleases" must be run by some make target, because a plain
// `go test ./...` skips it.
func TestTaggedTestsAreRun(t *testing.T) {
	calls := map[string][][]string{
		"system":      slices.Concat(goTestCalls(t, "system"), goTestCalls(t, "slow")),
		"oldreleases": goTestCalls(t, "compat"),
	}
	_, bulk, _ := strings.Cut(source(t, "../Makefile"), "\ntest-system:")
	bulk, _, _ = strings.Cut(bulk, "\n\n")
	for line := range strings.Lines(strings.NewReplacer("'", "", "$$", "$").Replace(bulk)) {
		calls["system"] = append(calls["system"], strings.Fields(line))
	}

	testName := regexp.MustCompile(`(?m)^func (Test\w+)\(\w+ \*testing\.T\)`)
	checked := map[string]int{}
	for path, content := range testFiles(t) {
		tag := "system"
		if hasBuildTag(content, "oldreleases") {
			tag = "oldreleases"
		}
		if !hasBuildTag(content, tag) {
			continue
		}
		folder := "./" + filepath.Dir(path)
		for _, match := range testName.FindAllStringSubmatch(content, -1) {
			checked[tag]++
			runsIt := func(call []string) bool { return runsTest(call, tag, folder, match[1]) }
			if !slices.ContainsFunc(calls[tag], runsIt) {
				t.Errorf("no target of make runs %s of %s", match[1], folder)
			}
		}
	}
	if checked["system"] < 100 || checked["oldreleases"] < 10 {
		t.Errorf("too few tests were found: %v", checked)
	}
}

// test.sh lists the slow tests by name, and each of those tests must exist. Otherwise a slow test that is renamed would
// silently drop off the list, and slow down every CI run.
func TestSlowRunHasEveryTestThatItNames(t *testing.T) {
	call := goTestCalls(t, "slow")[0]
	pattern := call[slices.Index(call, "-run")+1]
	files := testFiles(t)
	for name := range strings.SplitSeq(strings.Trim(pattern, "^()$"), "|") {
		found := false
		for path, content := range files {
			declares := strings.Contains(content, "\nfunc "+name+"(")
			found = found || (declares && slices.Contains(call, "./"+filepath.Dir(path)))
		}
		if !found {
			t.Errorf("test.sh slow does not run %s", name)
		}
	}
}

// runsTest reports whether `go test`, called with the given arguments, would run a certain test. The test is identified
// by its build tag, its folder and its name.
func runsTest(call []string, tag, folder, name string) bool {
	value := func(flag, fallback string) string {
		if i := slices.Index(call, flag); i >= 0 {
			return call[i+1]
		}
		return fallback
	}
	built := slices.Contains(call, folder) && slices.Contains(strings.Split(value("-tags", ""), ","), tag)
	selected := regexp.MustCompile(value("-run", "")).MatchString(name)
	skipped := regexp.MustCompile(value("-skip", "^$")).MatchString(name)
	return built && selected && !skipped
}

// Building an old release adds minutes to .ci/run, so tests that need one must have the build tag "oldreleases".
func TestOnlyTaggedTestsUseOldReleases(t *testing.T) {
	newest := regexp.MustCompile(`\bNewest = (\w+)`).FindStringSubmatch(source(t, "compat/released/released.go"))[1]
	allowed := []string{"Binary", "Source", "Prepare", "Newest", newest}
	use := regexp.MustCompile(`\breleased\.([A-Z]\w*)`)
	for path, content := range testFiles(t) {
		if hasBuildTag(content, "oldreleases") || !strings.Contains(content, `/test/compat/released"`) {
			continue
		}
		for _, match := range use.FindAllStringSubmatch(content, -1) {
			if !slices.Contains(allowed, match[1]) {
				t.Errorf("%s uses %s: move that test to a file with the build tag oldreleases", path, match[0])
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
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS(".."), ".", func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, "_test.go") {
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
