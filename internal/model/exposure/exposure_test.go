package exposure

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// The tests compare the model with a table of cells that is filled by brute force. A row is a number whose bits say which
// of the terms a, b and c hold for it. The column "other" is one that no layer names.
type cell struct {
	file, column string
	row          int
}

type layer struct {
	id, audience, file string
	columns            []string // nil: all
	terms              int
}

func namedColumns() []string { return []string{"name", "phone", "status"} }

func (l layer) cells() (cells []cell) {
	columns := append([]string{Geometry()}, l.columns...)
	if l.columns == nil {
		columns = slices.Concat(columns, namedColumns(), []string{"other"})
	}
	for row := range 8 {
		for _, column := range columns {
			if row&l.terms == l.terms {
				cells = append(cells, cell{l.file, column, row})
			}
		}
	}
	return cells
}

func (l layer) grant() Grant {
	var terms []string
	for i, name := range []string{"a", "b", "c"} {
		if l.terms&(1<<i) != 0 {
			terms = append(terms, name+" = 1")
		}
	}
	columns := append([]string{Geometry()}, l.columns...)
	if l.columns == nil {
		columns = append(columns, OtherColumns)
	}
	return Grant{
		Layer: l.id, Audience: l.audience, Columns: NewColumns(columns...), Rows: ParseRows(strings.Join(terms, " AND ")),
		Sources: []Source{{Location: RepositoryFile(l.file), Contents: []string{"content of " + l.file}}},
	}
}

type version []layer

func randomVersion(random *rand.Rand) (v version) {
	for i := range random.IntN(5) {
		l := layer{id: fmt.Sprint("layer", i), audience: []string{Public, Public, "police", "firms"}[random.IntN(4)], file: []string{"f", "g"}[random.IntN(2)]}
		l.terms = random.IntN(8) & random.IntN(8)
		if random.IntN(3) > 0 {
			l.columns = slices.DeleteFunc(namedColumns(), func(string) bool { return random.IntN(2) == 0 })
		}
		v = append(v, l)
	}
	return v
}

func (v version) grants() (grants []Grant) {
	for _, l := range v {
		grants = append(grants, l.grant())
	}
	return grants
}

// shows reports whether a layer whose audience satisfies a condition has a cell.
func (v version) shows(c cell, to func(audience string) bool) bool {
	return slices.ContainsFunc(v, func(l layer) bool { return to(l.audience) && slices.Contains(l.cells(), c) })
}

func (v version) lacks(l layer) []cell {
	return slices.DeleteFunc(l.cells(), func(c cell) bool {
		return v.shows(c, func(audience string) bool { return audience == Public || audience == l.audience })
	})
}

func (v version) disclosedBy(gained []cell, to string) bool {
	return slices.ContainsFunc(gained, func(c cell) bool {
		return v.shows(c, func(audience string) bool { return audience != Public && audience != to })
	})
}

func eachPair(t *testing.T, check func(before, after, third version)) {
	t.Helper()
	seed.LogCommand(t)
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		check(randomVersion(random), randomVersion(random), randomVersion(random))
	}
}

// With independent terms the model is exact: it finds a gain, a disclosure or a loss exactly if some cell is one.
func TestChangesAgainstAllCells(t *testing.T) {
	eachPair(t, func(before, after, restricted version) {
		change := NewChange(before.grants(), after.grants(), restricted.grants())
		gains := change.Gains()
		withheld := NewChange(before.grants(), after.grants(), nil).GainsWithheldBy(restricted.grants())
		for _, l := range after {
			isOf := func(g Gain) bool { return g.Layer == l.id }
			gained := before.lacks(l)
			at := slices.IndexFunc(gains, isOf)
			disclosed := slices.Concat(before, after, restricted).disclosedBy(gained, l.audience)
			if (at >= 0) != (len(gained) > 0) || (at >= 0 && (gains[at].Private != nil) != disclosed) {
				t.Fatalf("%+v to %+v with %+v: %s gains %v, and the model says %+v", before, after, restricted, l.id, gained, gains)
			}
			corrected := slices.ContainsFunc(restricted.lacks(l), func(c cell) bool { return slices.Contains(gained, c) })
			if slices.ContainsFunc(withheld, isOf) != corrected {
				t.Fatalf("%+v to %+v, then %+v: withheld of %s is %+v", before, after, restricted, l.id, withheld)
			}
		}
		if lost := slices.ContainsFunc(before, func(l layer) bool { return len(after.lacks(l)) > 0 }); change.HasLoss() != lost {
			t.Fatalf("%+v to %+v: the loss is %t", before, after, lost)
		}
	})
}

func violations(t *testing.T, v version, restrictions []Restriction) (layers []string) {
	for _, r := range restrictions {
		stored, err := ParseRestriction(r.String(), r.Audience)
		if err != nil {
			t.Fatal(err)
		}
		layers = append(layers, NewVersion(v.grants()).Violations(&stored)...)
	}
	return layers
}

// Restrictions never stop the version that was deployed, and stop every layer that would publish a cell which is private
// in it or was in its predecessor.
func TestRestrictionsAgainstAllCells(t *testing.T) {
	eachPair(t, func(first, second, target version) {
		restrictions := Restrict(second.grants())
		for _, r := range Restrict(first.grants()) {
			if carried, needed := NewVersion(second.grants()).Carry(r); needed {
				restrictions = append(restrictions, carried)
			}
		}
		if stopped := violations(t, second, restrictions); len(stopped) > 0 {
			t.Fatalf("after %+v, %+v stops %q", first, second, stopped)
		}
		stopped := violations(t, target, restrictions)
		for _, l := range target {
			if l.audience != Public {
				continue
			}
			gained := second.lacks(l)
			neverPublic := slices.DeleteFunc(slices.Clone(gained), func(c cell) bool { return !slices.Contains(first.lacks(l), c) })
			discloses := second.disclosedBy(gained, Public) || first.disclosedBy(neverPublic, Public)
			if is := slices.Contains(stopped, l.id); (discloses && !is) || (len(gained) == 0 && is) {
				t.Fatalf("after %+v and %+v, %+v is stopped: %t", first, second, l, is)
			}
		}
	})
}

func TestExposedAgainstAllCells(t *testing.T) {
	eachPair(t, func(hiding, showing, _ version) {
		pairs := Exposed(hiding.grants(), showing.grants())
		for _, l := range hiding {
			want := l.audience != Public && slices.ContainsFunc(showing, func(other layer) bool {
				return other.audience == Public && len(version{other}.lacks(l)) == 0
			})
			if got := slices.ContainsFunc(pairs, func(p Pair) bool { return p.Private.Layer == l.id }); got != want {
				t.Fatalf("%+v beside %+v is exposed: %t", l, showing, got)
			}
		}
	})
}

// Only data that is certainly the same is covered, and data that may be the same is private.
func TestIdentityOfSources(t *testing.T) {
	table := func(location, name string, contents ...string) Source {
		s := Source{Location: location, Table: name, Contents: contents}
		if name != "" {
			s.Names = []string{name[strings.LastIndex(name, ".")+1:]}
		}
		return s
	}
	file := RepositoryFile
	for name, test := range map[string]struct {
		a, b             Source
		covered, private bool
	}{
		"an update":            {table(file("a"), "", "1"), table(file("a"), "", "2"), true, true},
		"a copy":               {table(file("a"), "", "1"), table(file("b"), "", "1"), true, true},
		"another file":         {table(file("a"), "", "1"), table(file("b"), "", "2"), false, false},
		"one of two parts":     {table(file("a"), "", "1", "2"), table(file("b"), "", "1", "3"), false, true},
		"its only table":       {table(file("a"), "", "1"), table(file("a"), "t", "1"), true, true},
		"maybe another table":  {table(file("a"), "", "1"), table(file("a"), "t", "2"), false, true},
		"another table":        {table(file("a"), "t", "1"), table(file("a"), "u", "1"), false, false},
		"an export":            {table(Database("x"), "gis.t"), table(file("a"), "t", "1"), false, true},
		"another schema":       {table(Database("x"), "gis.t"), table(Database("x"), "t"), false, true},
		"another connection":   {table(Database("x"), "t"), table(Database("y"), "t"), false, true},
		"the same table":       {table(Database("x"), "t"), table(Database("x"), "t"), true, true},
		"a placeholder":        {table(NodeFile("${DIR}/a"), ""), table(NodeFile("x/a"), ""), false, true},
		"an absolute path":     {table(NodeFile("x/a"), ""), table(NodeFile("/data/x/a"), ""), false, true},
		"another folder":       {table(NodeFile("x/a"), ""), table(NodeFile("y/a"), ""), false, false},
		"on nodes, and in Git": {table(NodeFile("a"), ""), table(file("a"), "", "1"), false, false},
	} {
		grant := func(audience string, s Source) []Grant {
			return []Grant{{Layer: "x", Audience: audience, Sources: []Source{s}, Columns: NewColumns(Geometry())}}
		}
		covered := len(NewChange(grant(Public, test.a), grant(Public, test.b), nil).Gains()) == 0
		private := NewChange(grant("staff", test.a), grant(Public, test.b), nil).Gains()[0].Private != nil
		if covered != test.covered || private != test.private {
			t.Errorf("%s: covered %t, private %t", name, covered, private)
		}
	}
}

func TestNamesInTwoFormsOfUnicodeMayBeTheSame(t *testing.T) {
	sheet := func(name string) *Source {
		return &Source{Location: RepositoryFile("a.xlsx"), Table: name, Names: []string{name}}
	}
	composed := sheet("z\u00fcrich")
	decomposed := sheet("zu\u0308rich")
	if !composed.maySameFile(decomposed) || composed.groupKeys()[0] != decomposed.groupKeys()[0] || !NewColumns(composed.Table).mayHave(decomposed.Table) {
		t.Error("a public layer could show what a private one hides under the other form")
	}
}
