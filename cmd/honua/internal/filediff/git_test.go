package filediff

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestThreeDotsCompareWithTheMergeBase(t *testing.T) {
	r := newRepository(t)
	r.commit(map[string]string{"stops.csv": asCSV(places(9)), "parks.csv": asCSV(places(9))})
	r.git("branch", "edit")
	r.commit(map[string]string{"parks.csv": asCSV(places(30))})
	r.git("checkout", "-q", "edit")
	r.commit(map[string]string{"stops.csv": asCSV(places(10))})
	for from, blamesBranch := range map[string]bool{"main...": false, "main...HEAD": false, "main": true, "main..edit": true} {
		report := r.diff(from)
		warns := strings.Contains(report.Warning, "1 commit behind main")
		if report.HasSigns() != blamesBranch || warns != blamesBranch {
			t.Errorf("--from %s: %s\n%s", from, report.Warning, textOf(t, report))
		}
		expect(t, report, "stops.csv: 1 added")
	}
	for _, span := range [][2]string{{"main...edit", "main"}, {"...edit", "HEAD"}, {"typo...", "HEAD"}} {
		if _, err := ResolveRange(t.Context(), ".", span[0], span[1]); err == nil {
			t.Errorf("%q is accepted", span)
		}
	}
}

func TestPathsArePathspecs(t *testing.T) {
	r := newRepository(t)
	files := func(count int) map[string]string {
		all := asShapefile("wards", places(3))
		all["wards.dbf"] = strings.Replace(all["wards.dbf"], "Stop 1", fmt.Sprint("Ward ", count), 1)
		for _, name := range []string{"a.csv", "data/b.csv", "data/deep/c[1].csv"} {
			all[name] = asCSV(places(count))
		}
		return all
	}
	r.commit(map[string]string{"same.csv": asCSV(places(2))})
	r.commit(files(5))
	r.commit(files(6))
	for paths, want := range map[string]string{
		"*.csv":              "a.csv data/b.csv data/deep/c[1].csv",
		"data/**/*.csv":      "data/b.csv data/deep/c[1].csv",
		"data :!data/deep":   "data/b.csv",
		"data/deep/c[1].csv": "data/deep/c[1].csv",
		"*.shp":              "wards.shp",
		"same.csv":           "",
	} {
		var got []string
		for _, f := range r.diff("HEAD~1", strings.Fields(paths)...).Files {
			got = append(got, f.Path)
		}
		if !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%s selects %q, want %q", paths, got, want)
		}
	}
	for _, paths := range []string{"dta/*.csv", "data *.kml", "../a.csv", "data :!data"} {
		if _, err := Revisions(t.Context(), "HEAD~1", "HEAD", strings.Fields(paths)); err == nil {
			t.Errorf("%s is accepted", paths)
		}
	}
}

func TestCommitsPassThroughTheirFilters(t *testing.T) {
	r := newRepository(t)
	r.git("config", "filter.swap.clean", "tr ,0 0,")
	r.git("config", "filter.swap.smudge", "tr ,0 0,")
	r.commit(map[string]string{".gitattributes": "*.csv filter=swap\n", "a.csv": asCSV(places(30))})
	expect(t, r.change(map[string]string{"a.csv": asCSV(places(10))}), "20 removed, of 30")
}

func TestMissingLFSContentIsAnError(t *testing.T) {
	r := newRepository(t)
	pointer := "version https://git-lfs.github.com/spec/v1\noid sha256:" + strings.Repeat("a", 64) + "\nsize 9\n"
	r.commit(map[string]string{"old.json": pointer, "new.zip": asArchive(t, asShapefile("a", places(2)))})
	r.write(map[string]string{"old.json": asGeoJSON(places(2)), "new.zip": pointer})
	for _, from := range []string{"", "HEAD~1"} {
		if failures := r.diff(from).Errors(); len(failures) != 2 || !strings.Contains(failures[0], "git lfs pull") {
			t.Errorf("--from %q: got %q", from, failures)
		}
		r.commit(nil)
	}
}

func TestSubmodulesAreNamed(t *testing.T) {
	r := newRepository(t)
	r.commit(nil)
	r.git("init", "-q", "maps")
	r.git("-C", "maps", "commit", "-q", "--allow-empty", "-m", "First")
	expect(t, r.diff(""), "Skipped maps: it is a repository of its own")
	expect(t, r.change(nil), "Skipped maps: it is a repository of its own")
}

func TestSmallFilesAreJudgedTogether(t *testing.T) {
	r := newRepository(t)
	file := func(p place) string { return each([]place{p}, pointFeature, "") }
	all := places(30)
	files := map[string]string{"alone/depot.geojson": file(all[0]), "alone/few.csv": asCSV(all[:3])}
	for i, p := range all {
		files[fmt.Sprintf("stops/%d.geojson", i)] = file(p)
	}
	r.commit(files)

	expect(t, r.change(map[string]string{
		"stops/5.geojson":     file(place{all[5].name, all[5].lon, all[5].lat + 0.02}),
		"alone/depot.geojson": file(place{all[0].name, all[0].lon + 0.0003, all[0].lat}),
	}), "1 moved (2,200 m)", "1 moved (21 m)", "!  ! ")
	report := r.change(map[string]string{"stops/1.geojson": file(place{"Market", all[1].lon, all[1].lat}), "stops/new.geojson": file(place{name: "New"})})
	expect(t, report, "(2 files, 1 new): 1 added, 1 changed; changes in name\n  ! among 31 small files of stops/*.geojson, 1 of 31 features is at 0,0")
	expect(t, r.change(map[string]string{"alone/depot.geojson": file(place{all[0].name, all[0].lat, all[0].lon})}), "(most-moved)")
	expect(t, r.change(map[string]string{"stops/2.geojson": collection()}), "no feature is left of 1 (count-dropped)")
	expect(t, r.change(map[string]string{"alone/few.csv": asCSV(nil)}), "no feature is left of 3 (count-dropped)")

	must(t, os.Remove("stops/3.geojson"))
	expect(t, r.change(nil), "!  ! ")
	for i := 10; i < 20; i++ {
		must(t, os.Remove(fmt.Sprintf("stops/%d.geojson", i)))
	}
	expect(t, r.change(nil), "from 29 features to 19 (count-dropped)")
}
