package layeredit

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestColumnIsFoundInEitherFormOfUnicode(t *testing.T) {
	const composed = "Gr\u00f6\u00dfe"
	const decomposed = "Gro\u0308\u00dfe"
	const feature = `{"type":"Feature","properties":{"NAME":7},"geometry":{"type":"Point","coordinates":[7,51]}}`
	for file, content := range map[string]string{
		"a.csv": "NAME,lon,lat\n7,7,51\n", "a.geojson": feature, "a.json": `[{"NAME":7,"lon":7,"lat":51}]`,
	} {
		forms := []string{composed, decomposed}
		if file != "a.csv" {
			forms = append(forms, `Gro\u0308\u00dfe`)
		}
		for _, stored := range forms {
			for _, typed := range forms[:2] {
				r := newRepository(t)
				added := r.add(file, strings.ReplaceAll(content, "NAME", stored), Options{Columns: []string{typed}, IDColumn: typed})
				if !slices.Equal(added.Columns, []string{composed}) {
					t.Fatalf("%s: got the columns %+q", file, added.Columns)
				}
				// A layer that lists the other form goes on serving it.
				written, err := os.ReadFile(filepath.Join(r.dir, added.File))
				r.must(err)
				r.write(added.File, strings.ReplaceAll(string(written), "name: "+composed, "name: "+typed))
				if changes := r.update("a", nil).Changes; len(changes) > 0 {
					t.Errorf("%s, stored as %+q and typed as %+q: %+q", file, stored, typed, changes)
				}
				if features, err := r.served("a"); err != nil || features[0][typed] != 7.0 {
					t.Errorf("%s, stored as %+q and typed as %+q: got %+q, %v", file, stored, typed, features, err)
				}
			}
		}
	}
}

func TestHemisphereInTheNameOfAMemberIsApplied(t *testing.T) {
	added := newRepository(t).add("a.json", `[{"lon_west": 99.5, "lat": 19.5}]`, Options{})
	if !slices.Equal(added.Extent, []float64{-99.5, 19.5, -99.5, 19.5}) {
		t.Errorf("got %v", added.Extent)
	}
}
