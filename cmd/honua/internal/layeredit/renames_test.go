package layeredit

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// wellsCSV returns a CSV file of two wells. `header` names the id and depth columns, and the depths are `depth` and
// `depth+1`.
func wellsCSV(header string, depth int) string {
	return fmt.Sprintf("%s,lon,lat\nW7,%d,8.1,50.1\nW3,%d,8.2,50.2\n", header, depth, depth+1)
}

// describedWells returns a folder without Git history. It has a layer, defined in JSON, with a column description and a translation.
func describedWells(t *testing.T) *repository {
	r := newRepository(t)
	r.write("environments/production/metadata.json", `{
  "catalog": {"language": "en"},
  "datasources": [{"id": "wells", "type": "CSV", "path": "/wells.csv"}],
  "services": [{"id": "data", "title": "Data", "layers": [{
    "id": "wells", "title": "Wells", "datasource": "wells", "idColumn": "code",
    "translations": {"fr": {"properties": {"depth": {"alias": "Profondeur"}}}},
    "properties": [{"name": "code", "type": "string"}, {"name": "depth", "type": "integer", "description": "In metres"}]
  }]}]
}`)
	return r
}

func TestUpdateFollowsARenamedColumnWithoutHistory(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		header          string
		columns         Columns
		id, depth, says string
	}{
		"another case":          {header: "CODE,Depth", id: "CODE", depth: "Depth"},
		"the one named column":  {header: "code,metres", columns: Columns{Add: []string{"metres"}}, id: "code", depth: "metres"},
		"stated":                {header: "ref,metres", columns: Columns{Rename: map[string]string{"code": "ref", "depth": "metres"}}, id: "ref", depth: "metres"},
		"nothing says where to": {header: "code,metres", id: "code", says: "--rename depth=NEW_NAME"},
	} {
		r := describedWells(t)
		r.write("wells.csv", wellsCSV(test.header, 10))
		results, err := r.open().Update(t.Context(), "wells", nil, test.columns)
		r.must(err)
		warnings := strings.Join(results[0].Warnings, "\n")
		if !strings.Contains(warnings, test.says) || (test.says == "") != (warnings == "") {
			t.Errorf("%s: got the warnings %q, want %q", name, warnings, test.says)
		}
		layer, _ := r.open().models["production"].Layer("wells")
		last := layer.Properties[len(layer.Properties)-1]
		hasTexts := last.Name == test.depth && last.Description == "In metres" && layer.Info.In("fr").Column(test.depth).Alias == "Profondeur"
		if layer.IDColumn != test.id || hasTexts != (test.depth != "") {
			t.Errorf("%s: got %+v", name, layer)
		}
		if strings.Contains(r.files()["environments/production/metadata.json"], `"depth"`) {
			t.Errorf("%s: the old name is left", name)
		}
	}
}

func TestRenameMustNameALostColumnAndANewOne(t *testing.T) {
	t.Parallel()
	r := describedWells(t)
	r.write("wells.csv", wellsCSV("code,metres", 10))
	for from, to := range map[string]string{"code": "metres", "depth": "code", "none": "metres"} {
		_, err := r.open().Update(t.Context(), "wells", nil, Columns{Rename: map[string]string{from: to}})
		if err == nil || !strings.Contains(err.Error(), "--rename") {
			t.Errorf("%s=%s: %v", from, to, err)
		}
	}
}

func TestRenamedFilesAreRepairedOneAfterTheOther(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	for _, name := range []string{"wells", "pumps"} {
		r.add(name+".csv", wellsCSV("code,depth", 10), Options{})
	}
	for _, name := range []string{"wells", "pumps"} {
		r.must(os.Rename(filepath.Join(r.dir, name+".csv"), filepath.Join(r.dir, name+"_2027.csv")))
	}
	if _, err := r.open().Update(t.Context(), "wells", nil, Columns{}); err == nil || !strings.Contains(err.Error(), "--update wells FILE") {
		t.Errorf("without a file: %v", err)
	}
	first := r.update("wells", Settings{"path": "wells_2027.csv"})
	if !strings.Contains(strings.Join(first.Warnings, ""), "the layer pumps cannot be deployed") {
		t.Errorf("the other layer is not named: %q", first.Warnings)
	}
	second := r.update("pumps", Settings{"path": "pumps_2027.csv"})
	if served, err := r.served("pumps"); err != nil || len(served) != 2 || strings.Contains(strings.Join(second.Warnings, ""), "cannot be deployed") {
		t.Errorf("got %v, %v, and the warnings %q", served, err, second.Warnings)
	}
}

// numberedWells returns 20 features with the ids 1, 2, 3 and so on. `properties` is a format string for each feature's
// properties, in which %[1]d is the row number and %[2]d is `other(row)`.
func numberedWells(properties string, other func(row int) int) string {
	var features []string
	for row := 1; row <= 20; row++ {
		features = append(features, fmt.Sprintf(`{"type":"Feature","id":%[1]d,"properties":{`+properties+`},`+
			`"geometry":{"type":"Point","coordinates":[8.%[1]d,50]}}`, row, other(row)))
	}
	return strings.Join(features, "\n")
}

func TestIDsThatNumberTheRowsGetAWarning(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	added := r.add("wells.geojson", numberedWells(`"well_id":"W%[2]d"`, func(row int) int { return 7 * max(row, 2) }), Options{})
	const gap = `"well_id" looks stable: fix its 1 missing or repeated value`
	if len(added.Warnings) != 1 || !strings.Contains(added.Warnings[0], "row numbers") || !strings.Contains(added.Warnings[0], gap) {
		t.Errorf("got the warnings %q", added.Warnings)
	}
	r.write("wells.geojson", numberedWells(`"well_id":"W%[2]d"`, func(row int) int { return 7 * row }))
	if got := r.update("wells", nil).Warnings; len(got) != 1 || !strings.Contains(got[0], "looks stable: run `honua layer add --update wells --id-column well_id`") {
		t.Errorf("once the column is unique, the warnings are %q", got)
	}
	if got := r.update("wells", Settings{"idColumn": "well_id"}).Warnings; strings.Contains(strings.Join(got, ""), "row numbers") {
		t.Errorf("with an id column, the warnings are %q", got)
	}
}

func TestNewLayerLeavesOutColumnsThatNumberTheRows(t *testing.T) {
	t.Parallel()
	const file = "ogc_fid,index,zone,well_id,lon,lat\n4,0,1,W7,8.1,50.1\n5,1,2,W3,8.2,50.2\n"
	for name, test := range map[string]struct {
		options Options
		want    []string
	}{
		"detected":         {Options{}, []string{"zone", "well_id", "lon", "lat"}},
		"as the id":        {Options{IDColumn: "ogc_fid"}, []string{"ogc_fid", "zone", "well_id", "lon", "lat"}},
		"named as columns": {Options{Columns: []string{"ogc_fid", "well_id"}}, []string{"ogc_fid", "well_id"}},
	} {
		r := newRepository(t)
		added := r.add("wells.csv", file, test.options)
		saysSo := strings.Contains(strings.Join(added.Warnings, ""), `"index" is not published, because it only numbers the rows`)
		if !slices.Equal(added.Columns, test.want) || saysSo != (test.options.Columns == nil) {
			t.Errorf("%s: got %q with the warnings %q", name, added.Columns, added.Warnings)
		}
		if updated := r.update("wells", nil); !slices.Equal(updated.Columns, test.want) {
			t.Errorf("%s: an update leaves %q", name, updated.Columns)
		}
	}
}

func TestNumbersSince1970BecomeDates(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	r.add("wells.csv", "code,install_date,edited,serial,lon,lat\nW7,-86400000,1767225600,1767225600,8.1,50.1\nW3,1767225600000,1767229261,1767225601,8.2,50.2\n", Options{})
	served, err := r.served("wells")
	const want = "1969-12-31 2026-01-01 2026-01-01T01:01:01Z 1.767225601e+09"
	if got := fmt.Sprint(served[0]["install_date"], " ", served[1]["install_date"], " ", served[1]["edited"], " ", served[1]["serial"]); err != nil || got != want {
		t.Errorf("got %s, want %s: %v", got, want, err)
	}

	// Text such as "spring" is not a date, so the column must get another type and lose its epoch setting (the unit of
	// its Unix times).
	r.write("wells.csv", "code,install_date,edited,serial,lon,lat\nW7,spring,1767225600,1,8.1,50.1\n")
	r.update("wells", nil)
	if served, err := r.served("wells"); err != nil || served[0]["install_date"] != "spring" {
		t.Errorf("got %v: %v", served, err)
	}
}
