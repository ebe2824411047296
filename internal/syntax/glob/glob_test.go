package glob

import (
	"path"
	"strings"
	"testing"
)

func TestMatch(t *testing.T) {
	for _, c := range []struct{ pattern, matches, others string }{
		{"a/b.csv", "a/b.csv", "a/b.csv/c a/B.csv b.csv"},
		{"a/*.csv", "a/b.csv a/b.c.csv", "a/b/c.csv a/._b.csv a/b.csvx"},
		{"a/**/*.csv", "a/b.csv a/b/c/d.csv", "b/a/c.csv a/.cache/b.csv"},
		{"a/**", "a/b a/b/c", "a ab/c"},
		{"**/x/**/y", "x/y a/x/x/b/y", "y x/y/z"},
		{"ab*b*ba", "abbba abxbxba", "abba aba"},
		{".a*/[1]?", ".ab/[1]?", ".ab/1x"},
		{strings.Repeat("**/a/", 40) + "b", strings.Repeat("a/", 80) + "b", strings.Repeat("a/", 80) + "c"},
	} {
		set := NewSet(c.pattern, "other/*")
		for name := range strings.FieldsSeq(c.matches) {
			if !set.Match(name) || !Compile(c.pattern).Match(name) {
				t.Errorf("%s misses %s", c.pattern, name)
			}
			for folder := path.Dir(name); folder != "."; folder = path.Dir(folder) {
				if !set.Enters(folder) {
					t.Errorf("%s does not enter %s", c.pattern, folder)
				}
			}
		}
		for name := range strings.FieldsSeq(c.others) {
			if set.Match(name) {
				t.Errorf("%s matches %s", c.pattern, name)
			}
		}
		if set.Enters(".git") {
			t.Errorf("%s enters a hidden folder", c.pattern)
		}
	}
	if NewSet("a/*").Enters("a/b") {
		t.Error("a folder is entered in which nothing can match")
	}
}
