//go:build system

package system

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

// GDAL exports a workbook as CSV, and as a workbook of its own. All three files have the same features.
func TestWorkbookAgreesWithGDAL(t *testing.T) {
	t.Parallel()
	day := func(serial float64) workbook.Formatted {
		return workbook.Formatted{Value: serial, Format: "yyyy-mm-dd"}
	}
	dir := t.TempDir()
	book := workbook.Of(
		[]any{"name", "zip", "depth", "count", "dug", "lon", "lat"},
		[]any{"Łódź & <Co>", "01067", 1.25, workbook.Raw("><f>1+2</f><v>3</v>"), day(47485), 19.45, 51.75},
		[]any{"two\nlines", "10115", nil, -7, day(36526), -3.5, 4.25},
	)
	must(t, os.WriteFile(filepath.Join(dir, "a.xlsx"), book.Bytes(), 0o600))
	ogr2ogr(t, filepath.Join(dir, "export.csv"), filepath.Join(dir, "a.xlsx"))
	ogr2ogr(t, filepath.Join(dir, "gdal.xlsx"), filepath.Join(dir, "a.xlsx"))

	var want []jsonObject
	must(t, json.Unmarshal([]byte(`[
{"type": "Feature", "geometry": {"type": "Point", "coordinates": [19.45, 51.75]},
 "properties": {"name": "Łódź & <Co>", "zip": "01067", "depth": 1.25, "count": 3, "dug": "2030-01-02", "lon": 19.45, "lat": 51.75}},
{"type": "Feature", "geometry": {"type": "Point", "coordinates": [-3.5, 4.25]},
 "properties": {"name": "two\nlines", "zip": "10115", "depth": null, "count": -7, "dug": "2000-01-01", "lon": -3.5, "lat": 4.25}}]`), &want))
	for name, kind := range map[string]string{"a.xlsx": fileformat.Excel, "export.csv": fileformat.CSV, "gdal.xlsx": fileformat.Excel} {
		if diff := cmp.Diff(want, importedFeatures(t, dir, kind, []string{name}, 0)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
