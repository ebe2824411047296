package main

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode"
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
	const header, first, second = "name,lon,lat\n", "A,4.1,51.1\n", "B,4.2,51.2\n"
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

func TestDiffPageStaysSmallAndSaysWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	lines := func(count, vertices int, note string) string {
		var out strings.Builder
		for n := range count {
			fmt.Fprintf(&out, `{"type":"Feature","properties":{"note":"%s"},"geometry":{"type":"LineString","coordinates":[[4,51.%04d]`, note, n)
			for v := range vertices {
				fmt.Fprintf(&out, ",[4.%014d,%.14f]", v*1e9, 51+math.Sin(float64(v)/500))
			}
			out.WriteString("]}}\n")
		}
		return out.String()
	}
	for want, versions := range map[string][2]string{
		" of 2,500 changed features":      {lines(1, 1, ""), lines(2501, 1, "")},
		" of 300 changed features":        {lines(1, 1, ""), lines(1, 1, "") + lines(300, 2, strings.Repeat("<", 3000))},
		"Large geometries are simplified": {lines(1, 70_000, "a"), lines(1, 70_000, "b")},
		"surroundings are only a part":    {lines(10_001, 1, ""), lines(10_002, 1, "")},
	} {
		got := diffTexts(t, "a.geojsonl", versions[0], versions[1], "-o", "html")
		if len(got.out) >= 5e6 || !strings.Contains(got.out, want) {
			t.Errorf("a page of %d bytes should say %q: %s", len(got.out), want, got.err)
		}
	}
}

func TestDiffPageIsASCIIAndSmallWithAnyNames(t *testing.T) {
	t.Parallel()
	file := func(value int) string {
		var members []string
		for column := range 8000 {
			members = append(members, fmt.Sprintf(`"%s%d":%d`, strings.Repeat("é", 100), column, value))
		}
		return `{"type":"Feature","geometry":{"type":"Point","coordinates":[4,51]},"properties":{"a\u202eb":1,` + strings.Join(members, ",") + "}}"
	}
	page := diffTexts(t, "\u202e.geojson", file(1), file(2), "-o", "html").out
	if len(page) >= 5e6 || !strings.Contains(page, " of 8,000 changed columns") {
		t.Errorf("a page of %d bytes should say that it leaves out columns", len(page))
	}
	if strings.ContainsFunc(page, func(r rune) bool { return r > unicode.MaxASCII }) || strings.Contains(page, `\u202e.geojson`) {
		t.Error("the page is not ASCII, or has a right-to-left override")
	}
}
