//go:build unix

package names

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
)

const module = "github.com/honua-io/honua-gitops"

// harmless are differences that keep no program from working, each with the reason.
var harmless = map[string]string{
	"fsm.FormatVersion: value":                "it is the number of the newest format",
	"reconciler/catalog.NewestDialect: value": "it is the number of the newest dialect",
	"api/web.Config: comparable":              "it is filled in and passed on, and has always held functions behind its interfaces",
}

// A program that was written for the packages of the latest release must build with the current packages. Earlier
// releases need no check, because the latest release exports all their identifiers too. If you move an identifier, keep
// an alias at the old place, and mark it Deprecated.
func TestReleasedNamesStay(t *testing.T) {
	checkNamesStay(t, released.Newest)
}

// checkNamesStay generates a program that uses every exported name of the release at the given commit, and compiles it
// against the current packages. It ignores compile errors about the names in `excused`.
func checkNamesStay(t *testing.T, commit string, excused ...string) {
	t.Helper()
	top, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	uses := generate(publicPackages(t, released.Source(t, commit)))
	if len(uses.uses) < 5000 {
		t.Fatalf("the program has only %d uses of released names", len(uses.uses))
	}
	for subject, message := range compile(t, uses, top) {
		if harmless[subject] == "" && !slices.Contains(excused, subject) {
			t.Errorf("%s: %s", subject, message)
		}
	}
}

// Each kind of incompatible change is reported, and a type that moved behind an alias is not.
func TestIncompatibleChangesAreReported(t *testing.T) {
	before := fixture(t, "before")
	uses := generate(publicPackages(t, before))
	if failures := compile(t, uses, before); len(failures) > 0 {
		t.Fatalf("the program does not compile with the module that it was generated from: %v", failures)
	}
	want := []string{
		"lib.Changed.Field: type",
		"lib.Changed.Method: value receiver",
		"lib.Changed.Promoted: type",
		"lib.Changed: comparable",
		"lib.ChangedBesideInternal: type",
		"lib.ChangedFunction: type",
		"lib.ChangedGeneric: type",
		"lib.ChangedUnderlying: underlying type",
		"lib.ChangedValue: value",
		"lib.ChangedVariable: type",
		"lib.Extended: implementations",
		"lib.NowTyped: type",
		"lib.Removed: type",
	}
	got := slices.Sorted(maps.Keys(compile(t, uses, fixture(t, "after"))))
	if !slices.Equal(got, want) {
		t.Errorf("reported:\n%q\nwant:\n%q", got, want)
	}
}

// fixture returns a copy of a folder of testdata as a module.
func fixture(t *testing.T, name string) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join("testdata", name))); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "go.mod"), "module "+module+"\n\ngo 1.26.0\n")
	writeFile(t, filepath.Join(dir, "go.sum"), "")
	return dir
}

var compilerError = regexp.MustCompile(`(?m)\buses:(\d+): (.*)$`)

// compile builds the program in a module of its own, which requires the module in source. It returns the compiler's
// messages by the subject of the use that failed.
func compile(t *testing.T, p *program, source string) map[string]string {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "uses.go"), p.source())
	// With the same requirements, the go command does not look for other versions.
	for _, name := range []string{"go.mod", "go.sum"} {
		content, err := os.ReadFile(filepath.Join(source, name))
		if err != nil {
			t.Fatal(err)
		}
		writeFile(t, filepath.Join(dir, name), string(content))
	}
	goOutput(t, dir, "mod", "edit", "-module=example.com/uses", "-require="+module+"@v0.0.0", "-replace="+module+"="+source)
	out, err := goCommand(t, dir, "build", "-trimpath", "-gcflags=-e", ".").CombinedOutput()
	failures := map[string]string{}
	for _, match := range compilerError.FindAllStringSubmatch(string(out), -1) {
		line, _ := strconv.Atoi(match[1])
		failures[p.uses[line-1].subject] = match[2]
	}
	if err != nil && len(failures) == 0 {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return failures
}

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}
