package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/internal/model"
)

// exportStep is a version of a nightly export. Each differs from the one before in ten rows, which are spread over the file.
type exportStep int

const (
	firstExport exportStep = iota
	rowsEdited
	rowsInserted
	rowsDeleted
)

func (s exportStep) String() string { return [...]string{"new", "edited", "inserted", "deleted"}[s] }

func exportSteps() []exportStep {
	return []exportStep{firstExport, rowsEdited, rowsInserted, rowsDeleted}
}

// exportFormat is a format, with the options with which ogr2ogr writes it.
type exportFormat struct {
	sourceType, extension string
	options               []string
}

func exportFormats() []exportFormat {
	return []exportFormat{
		{model.TypeGeoJSON, ".geojson", nil},
		{model.TypeCSV, ".csv", []string{"-lco", "GEOMETRY=AS_WKT"}},
		{model.TypeShapefile, ".shp", []string{"-lco", "RESIZE=YES"}},
		{model.TypeGeoPackage, ".gpkg", []string{"-preserve_fid"}},
	}
}

// export replaces the repository's layer by a whole new export, as a nightly job does, and commits it.
func (r *parcelRepository) export(ctx context.Context, format exportFormat, step exportStep) (message string, err error) {
	source := filepath.Join(filepath.Dir(r.dir), "export.geojson")
	file := "data/export" + format.extension
	if err := errors.Join(os.RemoveAll(r.path("data")), os.Mkdir(r.path("data"), 0o700)); err != nil {
		return "", err
	}
	if err := writeExport(source, r.bytes/parcelBytes, step); err != nil {
		return "", err
	}
	if format.sourceType == model.TypeGeoJSON {
		err = os.Rename(source, r.path(file))
	} else {
		err = convertWithGDAL(ctx, r.path(file), source, format.options...)
	}
	if err != nil {
		return "", err
	}
	sources := fmt.Sprintf(`{"datasources": [{"id": "export", "type": %q, "path": %q}]}`, format.sourceType, file)
	const services = `{"services": [{"id": "land", "title": "Land", "layers": [
		{"id": "export", "title": "Parcels", "datasource": "export", "geometryType": "Polygon", "srid": 4326, "idColumn": "parcel"}]}]}`
	err = errors.Join(
		os.WriteFile(r.path("datasources.json"), []byte(sources), 0o600),
		os.WriteFile(r.path("metadata.json"), []byte(services), 0o600),
	)
	if err != nil {
		return "", err
	}
	message = fmt.Sprint(format.sourceType, " ", step)
	return message, r.commitAll(ctx, message)
}

// writeExport writes parcels with 4 to 20 corners as GeoJSON. Rows of one size would flatter the binary formats, in which an
// inserted row would then move all others by the same distance.
func writeExport(path string, count int, step exportStep) error {
	out, err := os.Create(path)
	if err != nil {
		return err
	}
	w := bufio.NewWriter(out)
	tenth := count / 10
	separator := `{"type":"FeatureCollection","features":[`
	for i := range 10 * tenth {
		random := rand.New(rand.NewPCG(2, uint64(i)))
		value := random.IntN(1e6)
		place := i % tenth
		switch {
		case place == tenth/4 && step >= rowsEdited:
			value /= 2
		case place == tenth/2 && step < rowsInserted, place == 3*tenth/4 && step >= rowsDeleted:
			continue
		}
		fmt.Fprintf(w, "%s\n"+`{"type":"Feature","id":%d,"properties":{"parcel":"P-%07[2]d","street":"Street %d","value":%d,"zone":"R%d"},`,
			separator, i+1, random.IntN(900), value, i%7)
		x := 7 + random.Float64()
		y := 51 + random.Float64()
		corners := 4 + random.IntN(17)
		separator = `"geometry":{"type":"Polygon","coordinates":[[`
		for corner := range corners + 1 {
			sin, cos := math.Sincos(2 * math.Pi * float64(corner%corners) / float64(corners))
			fmt.Fprintf(w, "%s[%.7f,%.7f]", separator, x+cos/5000, y+sin/5000)
			separator = ","
		}
		fmt.Fprint(w, "]]}}")
	}
	fmt.Fprintln(w, "]}")
	return errors.Join(w.Flush(), out.Close())
}

// dataBytes returns the size of the repository's data files.
func (r *parcelRepository) dataBytes() (size float64, err error) {
	entries, err := os.ReadDir(r.path("data"))
	if err != nil {
		return 0, err
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			return 0, err
		}
		size += float64(info.Size())
	}
	return size, nil
}
