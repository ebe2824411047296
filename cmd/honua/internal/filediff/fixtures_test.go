package filediff

import (
	"archive/zip"
	"bytes"
	"database/sql"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

// place is a named point.
type place struct {
	name     string
	lon, lat float64
}

func places(count int) (all []place) {
	for i := range count {
		all = append(all, place{fmt.Sprint("Stop ", i), 4 + float64(i*37%101)/1000 + 0.0001, 52 + float64(i)/1000 + 0.0001})
	}
	return all
}

// each formats the name, longitude and latitude of each place, and joins the results.
func each(all []place, template, separator string) string {
	var parts []string
	for _, p := range all {
		parts = append(parts, fmt.Sprintf(template, p.name, p.lon, p.lat))
	}
	return strings.Join(parts, separator)
}

const pointFeature = `{"type":"Feature","properties":{"name":%q},"geometry":{"type":"Point","coordinates":[%.4f,%.4f]}}`

func collection(features ...string) string {
	return `{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + `]}`
}

func asGeoJSON(all []place) string { return collection(each(all, pointFeature, ",")) }

func asCSV(all []place) string { return "name,lon,lat\n" + each(all, "%s,%.4f,%.4f\n", "") }

func asRecords(all []place) string {
	return "[" + each(all, `{"name":%q,"lng":%.4f,"lat":%.4f}`, ",") + "]"
}

// asWorkbook writes a sheet for each table. All but the first are hidden, which must not keep them from a review.
func asWorkbook(tables map[string][]place) string {
	var book workbook.Book
	for i, name := range slices.Sorted(maps.Keys(tables)) {
		rows := [][]any{{"name", "lon", "lat"}}
		for _, p := range tables[name] {
			rows = append(rows, []any{p.name, p.lon, p.lat})
		}
		book.Sheets = append(book.Sheets, workbook.Sheet{Name: name, Rows: rows, Hidden: i > 0})
	}
	return string(book.Bytes())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// asGeoPackage returns a file with some tables, on which it then runs a statement. The table notes has no geometry.
func asGeoPackage(t *testing.T, tables map[string][]place, statement string) string {
	t.Helper()
	script := `PRAGMA synchronous = OFF; PRAGMA journal_mode = OFF;
		CREATE TABLE gpkg_spatial_ref_sys (srs_name, srs_id, organization, organization_coordsys_id, definition);
		INSERT INTO gpkg_spatial_ref_sys VALUES ('WGS 84', 4326, 'EPSG', 4326, '');
		CREATE TABLE gpkg_geometry_columns (table_name, column_name, srs_id);`
	for _, name := range slices.Sorted(maps.Keys(tables)) {
		if name == "notes" {
			script += "CREATE TABLE notes (fid INTEGER PRIMARY KEY, name TEXT, a REAL, b REAL);" +
				each(tables[name], "INSERT INTO notes (name, a, b) VALUES ('%s', %f, %f);", "")
			continue
		}
		script += fmt.Sprintf(`CREATE TABLE %s (fid INTEGER PRIMARY KEY, geom POINT, name TEXT);
			INSERT INTO gpkg_geometry_columns VALUES ('%[1]s', 'geom', 4326);`, name)
		for _, p := range tables[name] {
			script += fmt.Sprintf("INSERT INTO %s (geom, name) VALUES (x'47500001E6100000%x', '%s');", name, locate.AppendPoint(nil, p.lon, p.lat), p.name)
		}
	}
	file := filepath.Join(t.TempDir(), "new.gpkg")
	db, err := sql.Open("sqlite", file)
	must(t, err)
	_, err = db.ExecContext(t.Context(), script+statement)
	must(t, err)
	must(t, db.Close())
	content, err := os.ReadFile(file)
	must(t, err)
	return string(content)
}

// asShapefile returns the .shp and the .dbf of a Shapefile.
func asShapefile(stem string, all []place) map[string]string {
	const nameBytes = 24
	little := func(out []byte, values ...any) []byte {
		for _, value := range values {
			out, _ = binary.Append(out, binary.LittleEndian, value)
		}
		return out
	}
	shp, _ := binary.Append(nil, binary.BigEndian, [7]int32{0: 9994, 6: int32(50 + 14*len(all))})
	shp = little(shp, int32(1000), int32(1), [8]float64{4, 52, 5, 53})
	dbf := little(nil, int32(3), int32(len(all)), uint16(65), uint16(1+nameBytes), [20]byte{}, [32]byte{'n', 'a', 'm', 'e', 11: 'C', 16: nameBytes}, byte('\r'))
	for i, p := range all {
		shp, _ = binary.Append(shp, binary.BigEndian, [2]int32{int32(i + 1), 10})
		shp = little(shp, int32(1), p.lon, p.lat)
		dbf = fmt.Appendf(dbf, " %-*s", nameBytes, p.name)
	}
	return map[string]string{stem + ".shp": string(shp), stem + ".dbf": string(dbf)}
}

func asArchive(t *testing.T, members ...map[string]string) string {
	t.Helper()
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, files := range members {
		for _, name := range slices.Sorted(maps.Keys(files)) {
			member, err := archive.Create(name)
			must(t, err)
			_, err = member.Write([]byte(files[name]))
			must(t, err)
		}
	}
	must(t, archive.Close())
	return out.String()
}

// repository is a Git repository in the current folder.
type repository struct{ t *testing.T }

func newRepository(t *testing.T) repository {
	t.Helper()
	t.Chdir(t.TempDir())
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	r := repository{t}
	r.git("init", "-q", "-b", "main")
	return r
}

func (r repository) git(args ...string) {
	r.t.Helper()
	args = append([]string{"-c", "user.name=a", "-c", "user.email=a@example.org"}, args...)
	if out, err := exec.CommandContext(r.t.Context(), "git", args...).CombinedOutput(); err != nil {
		r.t.Fatalf("git %q: %v: %s", args, err, out)
	}
}

func (r repository) write(files map[string]string) {
	r.t.Helper()
	for name, content := range files {
		must(r.t, os.MkdirAll(filepath.Dir(name), 0o700))
		must(r.t, os.WriteFile(name, []byte(content), 0o600))
	}
}

func (r repository) commit(files map[string]string) {
	r.t.Helper()
	r.write(files)
	r.git("add", "-A")
	r.git("commit", "-q", "--allow-empty", "-m", "Change")
}

func (r repository) selection(from string, paths ...string) *Selection {
	r.t.Helper()
	s, err := Revisions(r.t.Context(), from, "HEAD", paths)
	must(r.t, err)
	r.t.Cleanup(s.Close)
	return s
}

func (r repository) diff(from string, paths ...string) *Report {
	r.t.Helper()
	report, err := r.selection(from, paths...).Compare(r.t.Context(), Options{}, nil)
	must(r.t, err)
	return report
}

// change commits some files, and returns the report for that commit.
func (r repository) change(files map[string]string) *Report {
	r.t.Helper()
	r.commit(files)
	return r.diff("HEAD~1")
}

// diffTexts compares two versions of a file that somebody has named.
func diffTexts(t *testing.T, name, old, next string, options Options) *Report {
	t.Helper()
	paths := []string{filepath.Join(t.TempDir(), name), filepath.Join(t.TempDir(), name)}
	must(t, os.WriteFile(paths[0], []byte(old), 0o600))
	must(t, os.WriteFile(paths[1], []byte(next), 0o600))
	s, err := TwoFiles(paths[0], paths[1], func(string) string { return "" })
	must(t, err)
	report, err := s.Compare(t.Context(), options, nil)
	must(t, err)
	return report
}

// textOf returns all that a terminal shows.
func textOf(t *testing.T, r *Report) string {
	t.Helper()
	var out strings.Builder
	must(t, r.WriteText(&out, false))
	return out.String() + strings.Join(slices.Concat(r.Notices(), r.Errors()), "\n")
}

// expect checks that the text of a report has some parts, and lacks those that begin with !.
func expect(t *testing.T, r *Report, parts ...string) {
	t.Helper()
	text := textOf(t, r)
	for _, part := range parts {
		if rest, lacks := strings.CutPrefix(part, "!"); strings.Contains(text, rest) == lacks {
			t.Errorf("want %q in:\n%s", part, text)
		}
	}
}

// allOutputs returns the output of a selection in each format.
func allOutputs(t *testing.T, s *Selection) map[string]string {
	t.Helper()
	var page, features, markdown, text strings.Builder
	_, err := s.WriteHTML(t.Context(), &page, Options{})
	must(t, err)
	report, err := s.WriteGeoJSON(t.Context(), &features, Options{})
	must(t, err)
	if !json.Valid([]byte(features.String())) {
		t.Errorf("the GeoJSON is invalid: %s", features.String())
	}
	must(t, report.WriteMarkdown(&markdown))
	must(t, report.WriteText(&text, false))
	encoded, err := json.Marshal(report)
	must(t, err)
	return map[string]string{"html": page.String(), "geojson": features.String(), "markdown": markdown.String(), "text": text.String(), "json": string(encoded)}
}
