//go:build !quicktest && !race

// With the race detector, matching thousands of long column names takes longer than a command may wait.

package main

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"unicode"
)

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
	got := diffTexts(t, "\u202e.geojson", file(1), file(2), "-o", "html")
	page := got.out
	if len(page) >= 5e6 || !strings.Contains(page, " of 8,000 changed columns") {
		t.Errorf("a page of %d bytes should say that it leaves out columns: %s", len(page), got.err)
	}
	if strings.ContainsFunc(page, func(r rune) bool { return r > unicode.MaxASCII }) || strings.Contains(page, `\u202e.geojson`) {
		t.Error("the page is not ASCII, or has a right-to-left override")
	}
}
