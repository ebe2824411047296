package catalog

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// hiddenModel has a source for each of two tables, and for a file and its copy.
func hiddenModel(layers ...Layer) *Model {
	file := func(id string) DataSource {
		return DataSource{ID: id, Type: TypeCSV, Files: []DataFile{{Path: id + ".csv", SHA256: "same"}}}
	}
	return &Model{
		DataSources: []DataSource{{ID: "db", Type: TypePostgreSQL, ConnectionString: "Host=db"}, file("file"), file("copy")},
		Services:    []Service{{ID: "s", Layers: layers}},
	}
}

// I19: the plan warns if a new layer can show what the earlier layers of its data leave out.
func TestNewLayerNamesWhatWasHidden(t *testing.T) {
	// A layer is written as its source and table, its columns, its id column and its filter.
	layer := func(id, text string) Layer {
		parts := strings.Split(text+"|||", "|")
		l := Layer{ID: id, IDColumn: parts[2], Filter: parts[3]}
		l.DataSource, l.Table, _ = strings.Cut(parts[0], ".")
		for _, name := range strings.Fields(parts[1]) {
			l.Properties = append(l.Properties, Property{Name: name, Type: "string"})
		}
		return l
	}
	for _, test := range []struct {
		earlier     []string
		added, want string
	}{
		{[]string{"db.parcels|use"}, "db.parcels|use owner", "the column owner"},
		{[]string{"db.parcels|use"}, "db.parcels|use|owner", "the column owner"},
		{[]string{"db.parcels|use"}, "db.parcels|owner|owner", "the column owner"},
		{[]string{"db.parcels|use|id"}, "db.parcels|use", ""},
		{[]string{"db.parcels|use||open"}, "db.parcels", "every column; other rows"},
		{[]string{"db.parcels|||open"}, "db.parcels|||closed", "other rows"},
		{[]string{"db.parcels|||open"}, "db.parcels|owner||open", ""},
		{[]string{"db.parcels"}, "db.parcels|||open", ""},
		{[]string{"db.parcels|use|owner"}, "db.parcels|owner", ""},
		{[]string{"db.parcels|use", "db.parcels|owner"}, "db.parcels|use owner", ""},
		{[]string{"db.parcels", "db.parcels|use"}, "db.parcels", ""},
		{[]string{"db.parcels|use||open"}, "db.roads", ""},
		{[]string{"file|use"}, "copy|owner", "the column owner"},
	} {
		var earlier []Layer
		for i, text := range test.earlier {
			earlier = append(earlier, layer(fmt.Sprint("old", i), text))
		}
		var want []string
		if test.want != "" {
			want = []string{"layer new reads the same data as layer old0, and can show more of them: " + test.want}
		}
		if got := Diff(hiddenModel(earlier...), hiddenModel(append(earlier, layer("new", test.added))...)).Warnings; !slices.Equal(got, want) {
			t.Errorf("%s after %q: %q", test.added, test.earlier, got)
		}
	}
	if got := Diff(hiddenModel(layer("old", "file|use")), hiddenModel(layer("old", "file|use owner"))).Warnings; len(got) > 0 {
		t.Errorf("a layer that is not new names its columns in its own line: %q", got)
	}
}

func TestWarningsOfHiddenDataAreBounded(t *testing.T) {
	layers := []Layer{{ID: "old", DataSource: "file", Filter: "open"}}
	for i := range 102 {
		layers = append(layers, Layer{ID: fmt.Sprint("new", i), DataSource: "file"})
	}
	got := Diff(hiddenModel(layers[0]), hiddenModel(layers...)).Warnings
	if len(got) != 101 || !strings.HasPrefix(got[100], "2 more new layers") {
		t.Errorf("%q", got)
	}
}
