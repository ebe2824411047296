package fileformat

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestEachExtensionHasOneMeaning(t *testing.T) {
	seen := map[string]bool{}
	for f := range All() {
		if f.Noun == "" || f.Since == 0 || len(f.Extensions) == 0 {
			t.Errorf("%s lacks its noun, dialect or extensions", f.Name)
		}
		extensions := slices.Concat(f.Extensions, f.Archives)
		for _, s := range f.Sidecars {
			if s.Since < f.Since || s.Role == 0 {
				t.Errorf("%s lacks its dialect or role", s.Extension)
			}
			extensions = append(extensions, s.Extension)
		}
		for _, extension := range extensions {
			repeated := seen[extension] && f.Name != JSON // it shares .json with GeoJSON
			if repeated || Extension("a"+extension) != extension {
				t.Errorf("%q is repeated, or is not an extension in lower case", extension)
			}
			seen[extension] = true
		}
	}
}

// formatCase has a space-separated list of paths, and the expected result for them.
type formatCase struct {
	format      string
	dialect     int
	paths, want string
}

func checkCases(t *testing.T, cases []formatCase, result func(f Format, dialect int, paths []string) any) {
	t.Helper()
	for _, c := range cases {
		format, _ := ByName(c.format)
		if got := fmt.Sprint(result(format, c.dialect, strings.Fields(c.paths))); got != c.want {
			t.Errorf("%s in dialect %d, %s: got %s, want %s", c.format, c.dialect, c.paths, got, c.want)
		}
	}
}

func TestSidecarPathsFollowTheDialect(t *testing.T) {
	checkCases(t, []formatCase{
		{CSV, 4, "a.csv", "[]"},
		{CSV, 5, "a.csv", "[a.csvt a.CSVT a.Csvt]"},
		{CSV, 5, "a.dat", "[]"},
		{GeoPackage, 5, "a.GPKG", "[a.GPKG-wal]"},
		{Shapefile, 5, "a.zip", "[]"},
		{"PostgreSQL", 5, "a.csv", "[]"},
	}, func(f Format, dialect int, paths []string) any { return f.SidecarPaths(dialect, paths[0]) })
}

func TestPatternsSkipSidecars(t *testing.T) {
	checkCases(t, []formatCase{
		{CSV, 4, "a.csv a.csvt", "[a.csv a.csvt]"},
		{CSV, 5, "a.csv a.CSVT b.dat b.prj b.gpkg-wal", "[a.csv b.dat b.prj]"},
		{GeoPackage, 5, "a.gpkg a.gpkg-wal a.gpkg-shm", "[a.gpkg]"},
		{Shapefile, 4, "a.SHP a.dbf a.qix b.zip", "[a.SHP b.zip]"},
	}, func(f Format, dialect int, paths []string) any {
		return slices.DeleteFunc(paths, func(name string) bool { return !f.AcceptsMatch(dialect, name) })
	})
}

func TestGroupPairsMainFilesWithTheirSidecars(t *testing.T) {
	checkCases(t, []formatCase{
		{Shapefile, 4, "a.shp A.DBF a.prj b.shp b.dbf", "[[0 1 2] [3 4]]"},
		{Shapefile, 4, "a.shp b.dbf", "[[0] [1]]"},
		{Shapefile, 4, "a.shp a.SHP a.zip a.dbf", "[[0] [1] [2] [3]]"},
		{Shapefile, 4, ".dbf", "[[0]]"},
		{GeoJSON, 4, "a.shp a.dbf", "[[0] [1]]"},
		{CSV, 4, "a.csv a.csvt", "[[0] [1]]"},
		{CSV, 5, "a.csv a.csvt", "[[0 1]]"},
		{GeoPackage, 5, "a.gpkg a.gpkg-wal", "[[0 1]]"},
	}, func(f Format, dialect int, paths []string) any { return f.Group(dialect, paths) })
}

func TestByPathKnowsMainFilesAndArchives(t *testing.T) {
	for name, want := range map[string]string{"data/a.TSV": CSV, "a.zip": Shapefile, "a.dbf": "", "a.csv/readme": ""} {
		if got, found := ByPath(name); got.Name != want || found != (want != "") {
			t.Errorf("%s: got %q, want %q", name, got.Name, want)
		}
	}
}

func TestWithOptionListsOnlyTheFormatsThatHaveIt(t *testing.T) {
	want := []string{CSV, Shapefile}
	if got := WithOption("encoding"); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
