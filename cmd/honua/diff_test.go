package main

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// writeFiles writes files below a folder.
func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		name = filepath.Join(dir, name)
		err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600))
		if err != nil {
			t.Fatal(err)
		}
	}
}

// diffTexts compares two versions of a file.
func diffTexts(t *testing.T, name, old, next string, flags ...string) outcome {
	t.Helper()
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"old/" + name: old, "new/" + name: next})
	return honua(t, append([]string{"diff", filepath.Join(dir, "old", name), filepath.Join(dir, "new", name)}, flags...)...)
}

func TestDiffExitCodes(t *testing.T) {
	t.Parallel()
	const (
		header = "name,lon,lat\n"
		first  = "A,4.1,51.1\n"
		second = "B,4.2,51.2\n"
	)
	for next, want := range map[string][3]int{
		header + second + first:            {0, 0, 0},
		header + first:                     {0, 2, 0},
		header + first + "B,0,0\n":         {0, 2, 2},
		"title,lon,lat\n" + first + second: {0, 2, 0},
		"":                                 {1, 1, 1},
	} {
		for i, flag := range []string{"--exit-code=false", "--exit-code", "--fail-on-signs"} {
			for _, output := range []string{"table", "json", "markdown", "geojson", "html"} {
				if got := diffTexts(t, "a.csv", header+first+second, next, flag, "-o", output); got.code != want[i] {
					t.Errorf("%q with %s -o %s: exit code %d, want %d: %s", next, flag, output, got.code, want[i], got.err)
				}
			}
		}
	}
}

func TestDiffKeepsMarkupAsText(t *testing.T) {
	t.Parallel()
	const markup = "`" + `</script><img src=x>\u001b[2J\n# [link](x)`
	file := func(value string) string {
		return `{"type":"Feature","geometry":{"type":"Point","coordinates":[4,51]},"properties":{"` + markup + `":"` + value + `"}}`
	}
	run := func(output string) string {
		got := diffTexts(t, "`[link](x).geojson", file("a"), file(markup), "-o", output)
		if got.code != 0 || !strings.Contains(got.out, "img src=x") {
			t.Fatalf("-o %s lacks the value: %.500v", output, got)
		}
		return got.out
	}
	if text := run("wide"); strings.Contains(text, "\x1b") || strings.Count(text, "\n") != 2 {
		t.Errorf("the terminal gets %q", text)
	}
	if outsideCode := regexp.MustCompile("`[^`\n]+`").ReplaceAllString(run("markdown"), ""); strings.ContainsAny(outsideCode, "<[`\x1b") {
		t.Errorf("Markdown has %q", outsideCode)
	}
	if strings.Contains(run("html"), "<img") {
		t.Error("the page has an element from the data")
	}
}
