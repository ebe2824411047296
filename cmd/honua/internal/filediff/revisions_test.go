package filediff

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestShapefilePartsAreOnePair(t *testing.T) {
	tree := func(names string) finder {
		return func(name string) (part, bool) { return part{name: name}, slices.Contains(strings.Fields(names), name) }
	}
	r := revisions{old: tree("A.SHP A.DBF A.prj b.shp b.dbf d.shp d.prj"), next: tree("A.SHP A.DBF A.prj c.shp c.dbf e.shp e.prj")}
	r.changed.files = []rename{
		{"A.DBF", "A.DBF"}, {"A.prj", "A.prj"},
		{"b.shp", "c.shp"}, {"b.dbf", "b.dbf"}, {"c.dbf", "c.dbf"},
		{"d.shp", "d.shp"}, {"e.shp", "e.shp"}, {"d.prj", "e.prj"},
	}
	var got []string
	for _, p := range r.pairs() {
		got = append(got, fmt.Sprintf("%s/%d %s/%d", p.old.name(), len(p.old), p.next.name(), len(p.next)))
	}
	if want := []string{"A.SHP/3 A.SHP/3", "b.shp/2 c.shp/2", "d.shp/2 /0", "/0 e.shp/2"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSidecarIsReadOnceOnCaseInsensitiveFileSystems(t *testing.T) {
	find := finder(func(name string) (part, bool) {
		return part{name: name}, name == "a.shp" || strings.EqualFold(name, "a.dbf")
	})
	if got := find.version("a.shp"); len(got) != 2 {
		t.Errorf("got %d parts, want 2", len(got))
	}
}
