package filediff

import (
	"bytes"
	"errors"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/locate"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// This file classifies the changed files that cannot be compared. Those that look like map data go into Report.Skipped,
// with a reason. All others go into Report.NotExamined.

// otherFormat is a kind of map data that has no reader here.
type otherFormat struct {
	noun, extensions string
	// target is the extension of the file into which ogr2ogr converts it. It is empty if ogr2ogr cannot.
	target string
}

var otherFormats = []otherFormat{
	{"KML", ".kml .kmz", ".gpkg"},
	{"GPX", ".gpx", ".gpkg"},
	{"TopoJSON", ".topojson", ".gpkg"},
	{"a File Geodatabase", ".gdb", ".gpkg"},
	{"GML", ".gml", ".gpkg"},
	{"FlatGeobuf", ".fgb", ".gpkg"},
	{"Parquet", ".parquet .geoparquet", ".gpkg"},
	{"OpenStreetMap data", ".osm .pbf", ".gpkg"},
	{"MapInfo data", ".tab .mif", ".gpkg"},
	{"a CAD drawing", ".dxf .dgn", ".gpkg"},
	{"a set of map tiles", ".mbtiles .pmtiles .mvt", ".gpkg"},
	{"a spreadsheet", ".xls .ods", ".csv"},
	{"a raster", ".tif .tiff .asc .nc .grib .jp2", ""},
}

// otherFormatAdvice says what a file is by its extension, and how to convert it. It is empty for an unknown extension.
func otherFormatAdvice(name string) string {
	for _, f := range otherFormats {
		if !hasExtension(name, f.extensions) {
			continue
		}
		if f.target == "" {
			return "it is " + f.noun + ", which has no features"
		}
		target := strings.TrimSuffix(name, path.Ext(name)) + f.target
		return "it is " + f.noun + "; convert it with `ogr2ogr " + reader.ShellPath(target) + " " + reader.ShellPath(name) + "`"
	}
	return ""
}

// unrelatedExtensions are those of documents, media and binaries.
const unrelatedExtensions = ".md .markdown .rst .adoc .pdf .doc .docx .odt .pptx .css .scss .lock .sum " +
	".png .jpg .jpeg .gif .webp .avif .bmp .ico .svg .mp3 .mp4 .mov .webm .woff .woff2 .ttf .otf .eot " +
	".exe .dll .so .dylib .jar .class .pyc .wasm .ds_store"

// sidecarExtensions are those of the indexes, styles and metadata that GIS programs write beside map data.
const sidecarExtensions = ".qix .sbn .sbx .fbn .fbx .ain .aih .atx .ixs .mxs .fix .cst .qpj .qmd .qml .sld .lyr .gfs " +
	".shp.xml .aux.xml .gpkg-shm"

// codeExtensions are those of source code, which often mentions coordinates without being map data.
const codeExtensions = ".js .mjs .cjs .jsx .ts .tsx .vue .svelte .html .htm .py .ipynb .r .rmd .jl .rb .pl .php .lua " +
	".go .rs .java .kt .scala .swift .dart .c .h .cpp .cs .sh .ps1 .bat .sql"

// hasExtension reports whether a name ends with one of some extensions, which are separated by spaces.
func hasExtension(name, extensions string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(strings.Fields(extensions), func(extension string) bool { return strings.HasSuffix(name, extension) })
}

// cannotHoldMapData judges a file by its name alone.
func cannotHoldMapData(name string) bool {
	return hasExtension(name, unrelatedExtensions) || hasExtension(name, sidecarExtensions)
}

// hint is how much the content of a file looks like map data.
type hint int

const (
	noHint hint = iota
	// weakHint is for binary or large files, and for numbers that may be coordinates.
	weakHint
	// strongHint is for the words of coordinates or geometries.
	strongHint
)

var mapWords = lazyregexp.New(`\b(lat|latitude)["']?\s*[:=]\s*["']?-?\d|\bcoordinates["']?\s*[:=]\s*\[|"feature(collection)?"|` +
	`\b(point|linestring|polygon) ?z? ?\(+-?\d+\.\d+ |(\A|[,;\t|])"?(lat|latitude|northing)"?[,;\t|\r\n]`)

// hint looks for coordinates in the main file.
func (s *staged) hint() (found hint) {
	const (
		maxBytes     = 4 << 20
		maxWordBytes = 32 << 10
	)
	if !s.exists() {
		return noHint
	}
	err := s.withMain(func(file reader.File) error {
		text, err := io.ReadAll(io.LimitReader(file.Stream(), maxBytes))
		isBinary := bytes.IndexByte(text, 0) >= 0
		start := bytes.ReplaceAll(text[:min(len(text), maxWordBytes)], []byte{0}, nil) // UTF-16 has such bytes
		switch {
		case hasExtension(s.files[0].Path, codeExtensions) && !embedsData(text):
		case mapWords().Match(bytes.ToLower(start)):
			found = strongHint
		case isBinary, file.Size > maxBytes, locate.HasCoordinatePair(text):
			found = weakHint
		}
		return err
	})
	if err != nil {
		return weakHint
	}
	return found
}

var (
	preciseNumber   = lazyregexp.New(`\.\d{3}`)
	literalGeometry = lazyregexp.New(`"coordinates"\s*:[\s\[]+-?\d`)
)

// embedsData reports whether source code contains GeoJSON, or more coordinates than the centre and the bounds of a map.
func embedsData(code []byte) bool {
	const (
		minNumbers        = 7
		maxBytesPerNumber = 500
	)
	needed := max(minNumbers, len(code)/maxBytesPerNumber)
	return literalGeometry().Match(code) || len(preciseNumber().FindAllIndex(code, needed)) == needed
}

// unknownFormatAdvice returns the message for a file whose name and first bytes match no format. The message suggests --type
// only if the content looks like JSON or CSV.
func (s *staged) unknownFormatAdvice() string {
	const maxBytes = 32 << 10
	var start []byte
	_ = s.withMain(func(file reader.File) (err error) { // a file that cannot be read gets the general advice
		start, err = io.ReadAll(io.LimitReader(file.Stream(), maxBytes))
		return err
	})
	lines := strings.SplitN(strings.TrimLeft(string(charset.DecodeUnchecked(start)), " \t\r\n"), "\n", 3)
	isDelimiter := func(delimiter rune) bool {
		count := strings.Count(lines[0], string(delimiter))
		return count > 0 && len(lines) > 1 && strings.Count(lines[1], string(delimiter)) >= count
	}
	switch {
	case strings.HasPrefix(lines[0], "["):
		return "its format is not recognized; if it is JSON, say so with --type JSON"
	case strings.ContainsFunc(",;\t|", isDelimiter):
		return "its format is not recognized; if it is CSV, say so with --type CSV"
	}
	return "it is not GeoJSON, JSON, CSV, a workbook, a Shapefile or a GeoPackage; convert it to one of them"
}

// followsFromFeatures reports whether changes to a file in a Shapefile archive can be ignored. That is true of a spatial
// index, which is derived from the features, and of macOS's .DS_Store.
func followsFromFeatures(name string) bool {
	return slices.Contains([]string{".qix", ".sbn", ".sbx", ".ds_store"}, fileformat.Extension(name))
}

// isTable reports whether a file is a table by its name. Its coordinates may have any name and notation.
func isTable(name string) bool {
	return slices.Contains([]string{".csv", ".tsv", ".psv"}, fileformat.Extension(name))
}

// isBroken reports whether a side that cannot be read is damaged map data, and not something else.
func (s *side) isBroken() bool {
	if s.err == nil || s.files[0].Size == 0 || errors.Is(s.err, reader.ErrNoGeometry) {
		return false
	}
	name := s.files[0].Path
	kind, isKnown := fileformat.ByPath(name)
	switch {
	case !isKnown:
		return false
	case s.lacksCRS && s.sourceType != fileformat.GeoJSON: // only GeoJSON has a CRS without saying so
		return false
	case s.sourceType == "": // such as a web page that was saved as stops.geojson
		return kind.IsMain(name) && !slices.Contains([]string{".json", ".jsonl", ".ndjson", ".txt"}, fileformat.Extension(name))
	case s.sourceType == fileformat.CSV:
		return isTable(name) && s.hint() == strongHint
	case s.sourceType == fileformat.JSON, s.sourceType == fileformat.GeoJSON && !strings.HasPrefix(fileformat.Extension(name), ".geojson"):
		return s.hint() == strongHint
	}
	return true
}
