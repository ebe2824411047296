package reader

import (
	"archive/zip"
	"bytes"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// Identify returns the type of data source that reads a file, by its content and its name. For a file that none reads, it
// returns what the file is and the command that helps. Both are empty if nobody can tell.
func Identify(f File) (sourceType, advice string) {
	start := make([]byte, 4096)
	n, _ := f.ReadAt(start, 0) // a file that cannot be read is identified by its name
	start = start[:n]
	text := normalizedText(start)
	magic := func(prefix string) bool { return bytes.HasPrefix(start, []byte(prefix)) }
	begins := func(prefix string) bool { return bytes.HasPrefix(text, []byte(prefix)) }
	has := func(part string) bool { return bytes.Contains(text, []byte(part)) }
	ending := fileformat.Extension(f.Path)
	name := ShellPath(f.Path)
	sidecar, owner := fileformat.SidecarByPath(f.Path)
	switch {
	case magic(pointerStart):
		return "", PointerAdvice(f)
	case fileformat.IsLockFile(f.Path) && !magic("PK"):
		return "", "it is the lock file of a workbook that is open in Excel; leave it out, and add ~$* to .gitignore"
	case sidecar.Role == fileformat.Part:
		return "", "it is a companion of a " + owner.Noun + "; name " + withEnding(f.Path, owner.Extensions[0])
	case magic("\x00\x00\x27\x0a"):
		return fileformat.Shapefile, ""
	case magic("PK\x03\x04"), magic("PK\x05\x06"):
		return identifyArchive(f)
	case magic("SQLite format 3\x00"):
		if ending == ".gpkg" || (n >= 70 && string(start[68:70]) == "GP") {
			return fileformat.GeoPackage, ""
		}
		return "", convert(f, "an SQLite database, but no GeoPackage")
	case magic("\x1f\x8b"):
		return "", "it is compressed with gzip; unpack it with `gunzip " + name + "`"
	case magic("7z\xbc\xaf"), magic("Rar!\x1a"):
		return "", "it is an archive, but not ZIP; unpack it with `7z x " + name + "`"
	case magic("\xd0\xcf\x11\xe0"):
		return "", compoundFileAdvice(f)
	case magic("fgb\x03"):
		return "", convert(f, "FlatGeobuf")
	case magic("PAR1\x15"):
		return "", convert(f, "Parquet") + ", which needs a GDAL with the Parquet driver"
	case magic("II*\x00"), magic("MM\x00*"), magic("\x89PNG"), magic("\xff\xd8\xff"), magic("%PDF"):
		return "", "it is an image or a document, and has no features"
	case begins("<!doctype html"), begins("<html"):
		return "", "it is a web page, such as a page to sign in that was saved instead of the data"
	case begins("<") && has("<kml"):
		return "", convert(f, "KML")
	case begins("<") && has("<gpx"):
		return "", convert(f, "GPX")
	case begins("<?xml"):
		return "", convert(f, "XML, such as GML")
	case begins("{") && !has(`"feature`) && (has(`"topology"`) || has(`"arcs"`)):
		return "", convert(f, "TopoJSON")
	case begins("{") && !has(`"featurecollection"`) && has(`"esrigeometry`):
		return "", convert(f, "Esri's JSON")
	case begins("{"):
		return identifyObject(f), ""
	case begins("[") && slices.Contains([]string{".json", ".jsonl", ".ndjson"}, ending):
		return fileformat.JSON, ""
	}
	if format, known := fileformat.ByPath(f.Path); known {
		return format.Name, ""
	}
	switch ending {
	case ".tab", ".mif", ".dxf", ".gml", ".pbf":
		return "", convert(f, "in a format that is not read here")
	}
	return "", ""
}

// normalizedText returns the start of a file in lower case, without leading spaces. The ASCII of UTF-16 becomes readable.
func normalizedText(start []byte) []byte {
	return bytes.ToLower(bytes.TrimLeft(bytes.ReplaceAll(charset.DecodeUnchecked(start), []byte{0}, nil), "\x1e \t\r\n"))
}

// Advice says why the reader for a type of data source fails on a file of another format, and what helps. It is empty if the
// format is right, or not known.
func Advice(f File, sourceType string) string {
	found, advice := Identify(f)
	// A damaged file may pass for the other kind of JSON, and its reader's error names the line.
	bothJSON := isJSON(found) && isJSON(sourceType)
	if found == "" || found == sourceType || bothJSON {
		return advice
	}
	return "it looks like " + found + ", not " + sourceType + "; set the type of the data source to " + found
}

const pointerStart = "version https://git-lfs"

// PointerAdvice says what to do with a pointer of Git LFS. It is empty for any other file.
func PointerAdvice(f File) string {
	start := make([]byte, len(pointerStart))
	if n, _ := f.ReadAt(start, 0); string(start[:n]) != pointerStart {
		return ""
	}
	return "it is a pointer of Git LFS, which is not read; commit the file itself: run `git lfs pull`, `git lfs untrack` with its pattern in .gitattributes, " +
		"and `git add --renormalize " + ShellPath(f.Path) + "`; GitHub refuses files above 100 MiB, so split a larger one"
}

func identifyArchive(f File) (sourceType, advice string) {
	archive, _ := zip.NewReader(f, f.Size) // the file's reader reports the error
	if archive == nil && fileformat.Extension(f.Path) == ".xlsx" {
		return fileformat.Excel, ""
	}
	if archive == nil {
		return fileformat.Shapefile, ""
	}
	advice = "it is a ZIP archive without a Shapefile or a GeoPackage; unpack it with `unzip " + ShellPath(f.Path) + "`, and name the file that is in it"
	if len(archive.File) == 0 {
		advice = "it is an empty ZIP archive; export the data again"
	}
	for _, member := range archive.File {
		name := strings.ToLower(member.Name)
		switch {
		case strings.HasSuffix(name, ".shp"):
			return fileformat.Shapefile, ""
		case name == "xl/workbook.xml":
			return fileformat.Excel, ""
		case strings.HasSuffix(name, ".gpkg") && IsContent(member):
			sourceType = fileformat.GeoPackage
		case name == "xl/workbook.bin", name == "content.xml":
			advice = spreadsheet(f)
		case strings.HasSuffix(name, ".kml") && strings.EqualFold(path.Ext(f.Path), ".kmz"):
			advice = convert(f, "KMZ")
		}
	}
	if sourceType != "" {
		return sourceType, ""
	}
	return "", advice
}

func convert(f File, what string) string {
	return "it is " + what + "; convert it with `ogr2ogr " + withEnding(f.Path, ".gpkg") + " " + ShellPath(f.Path) + "`"
}

// compoundFileAdvice is for the container in which Excel saves both its old format and encrypted workbooks.
func compoundFileAdvice(f File) string {
	if fileformat.Extension(f.Path) == ".xlsx" {
		return "it is encrypted, or an .xls file under another name; open it in Excel, and save it as .xlsx without a password"
	}
	return spreadsheet(f)
}

func spreadsheet(f File) string {
	return "it is a spreadsheet in a format that is not read here; save it as .xlsx or as CSV, or convert it with `ogr2ogr " + withEnding(f.Path, ".csv") + " " + ShellPath(f.Path) + "`"
}

func withEnding(name, ending string) string {
	stem := strings.TrimSuffix(name, path.Ext(name))
	if stem+ending == name { // a file under a wrong name must not be overwritten
		stem += "-converted"
	}
	return ShellPath(stem + ending)
}
