package layeredit

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/profile"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
)

// openCounting returns an editor, and the number of imports that it has begun.
func (r *repository) openCounting() (*Editor, *int) {
	e := r.open()
	imports := new(0)
	e.indexes = dataset.NewCache(dataset.Config{Locate: e.tree.Locate, NewRemainder: func(dataset.Spec) *remainder.Set {
		*imports++
		return nil
	}})
	r.Cleanup(e.indexes.Close)
	return e, imports
}

func TestAddImportsAFileOnce(t *testing.T) {
	const feature = `{"type":"Feature","properties":{"stop_id":"a%d","day":"2030-01-02"},"geometry":{"type":"Point","coordinates":[400000,5500000]}}`
	for name, test := range map[string]struct {
		content string
		imports int
	}{
		"stops.csv": {"id,name,day,height,lon,lat\n7,North,2030-01-02,1.5,7,50\n9,South,2030-01-03,2,7.1,50\n", 1},
		"utm.geojson": {`{"type":"FeatureCollection","crs":{"type":"name","properties":{"name":"EPSG:25832"}},"features":[` +
			fmt.Sprintf(feature+","+feature, 1, 2) + "]}", 1},
		// The layer converts a column, so its values are judged as they will be served.
		"epoch.csv": {"id,created,lon,lat\n7,1767225600,7,50\n9,1767312000,7.1,50\n", 2},
	} {
		r := newRepository(t)
		r.write(name, test.content)
		e, imports := r.openCounting()
		_, err := e.Add(t.Context(), []string{name}, Options{})
		if err != nil || *imports != test.imports {
			t.Errorf("%s: %d imports, want %d; %v", name, *imports, test.imports, err)
		}
	}
}

func TestUpdateTriesAllColumnsInFewImports(t *testing.T) {
	const columns = 64
	table := func(cells ...string) string {
		var header []string
		for i := range columns {
			header = append(header, fmt.Sprint("v", i))
		}
		return "lon,lat," + strings.Join(header, ",") + "\n7,50," + strings.Join(cells, ",") + "\n"
	}
	integers := slices.Repeat([]string{"1"}, columns)
	for _, test := range []struct {
		last       string
		changes    []string
		maxImports int
	}{
		{"1", nil, 3},
		{"word", []string{"v63 changes from number to string"}, 3 + 2*6}, // two for each halving
	} {
		r := newRepository(t)
		r.add("wide.csv", table(slices.Repeat([]string{"1.5"}, columns)...), Options{})
		r.write("wide.csv", table(append(integers[:columns-1], test.last)...))
		e, imports := r.openCounting()
		results, err := e.Update(t.Context(), "wide", nil, Columns{})
		r.must(err)
		if !slices.Equal(results[0].Changes, test.changes) || *imports > test.maxImports {
			t.Errorf("%d imports, want at most %d; changes %q", *imports, test.maxImports, results[0].Changes)
		}
	}
}

// The editor judges a new layer by the import without its list of columns. A node imports it with the list.
func TestDetectedTypesChangeNoValue(t *testing.T) {
	pools := [][]string{
		{"1", "-20", "3000000000"}, {"1.5", "12.10", "12.1", "2.000"}, {"1,5", "1,234", "101,102"}, {"007", "01067"}, {"true", "FALSE"},
		{"2030-01-02", "2030/01/03"}, {"2030-01-02T03:04:05Z", "2030-01-02 03:04"}, {"", "NA", "?"}, {"Ana", "MÃ¼ller"},
		{"ana@example.org", " +49 30 1234567 ", "2025550100"},
	}
	random := rand.New(rand.NewPCG(1, 2))
	reused := 0
	for range 60 {
		names := []string{"a", "b", "c", "phone"}
		text := "lon;lat;" + strings.Join(names, ";") + "\n"
		var values [][]string
		for range names {
			values = append(values, slices.Concat(pools[random.IntN(len(pools))], pools[random.IntN(len(pools))][:random.IntN(2)]))
		}
		for row := range 8 {
			text += fmt.Sprintf("7.%d;50.1", row)
			for _, pool := range values {
				text += ";" + pool[random.IntN(len(pool))]
			}
			text += "\n"
		}
		r := newRepository(t)
		r.write("t.csv", text)
		e, imports := r.openCounting()
		results, err := e.Add(t.Context(), []string{"t.csv"}, Options{})
		r.must(err)
		if *imports > 1 {
			continue
		}
		reused++
		e = r.open()
		layer, _ := e.models["production"].Layer("t")
		source, _ := e.models["production"].DataSource(layer.DataSource)
		listed, err := e.indexes.Open(t.Context(), dataset.SpecOf(source, &layer))
		r.must(err)
		detected, err := e.indexes.Open(t.Context(), dataset.SpecOf(source, &model.Layer{}))
		r.must(err)
		for row := range listed.Len() {
			if string(listed.Properties(row)) != string(detected.Properties(row)) {
				t.Errorf("%s is served as %s", detected.Properties(row), listed.Properties(row))
			}
		}
		for _, p := range layer.Properties {
			all := profile.Column{Detector: profile.DetectorFor(p.Name)}
			for row := 0; row < listed.Len() && all.Detector.Searches(p.Type); row++ {
				all.AddJSON(rawjson.Member(listed.Properties(row), p.Name))
			}
			for kind, matches := range map[string]profile.Matches{"an email address": all.Summary().Emails, "a phone number": all.Summary().Phones} {
				if matches.Count > 0 && !slices.Contains(results[0].Warnings, contactWarning(p.Name, kind, matches, p.Name == layer.IDColumn)) {
					t.Errorf("%s has %s in %d rows: %q", p.Name, kind, matches.Count, results[0].Warnings)
				}
			}
		}
		listed.Close()
		detected.Close()
	}
	if reused < 30 {
		t.Errorf("only %d files were imported once", reused)
	}
}
