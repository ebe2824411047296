// Package dataset imports data files into indexes, and caches the indexes on disk.
//
// The reader of a format (package reader) streams features into an index.Writer. That happens in a child process with
// limits, which sends the index through a pipe. The Cache names it by all that its content depends on.
//
// # Imports
//
// The node itself imports GeoJSON and JSON up to 1 MiB and CSV up to 64 KiB, which is quicker than starting a process. If the
// index exceeds 4 MiB, the import restarts in a child process.
//
// Indexes are written in aligned blocks of 2 MiB. On a file system with large folios, Linux then
// maps them in huge pages for as long as they stay in the page cache, which saves most TLB misses of a query.
//
// Small imports and workbooks share a child, which exits after an idle second or a faulty file. If it dies, its file is retried
// alone. After a commit that needed one, the next webhook or sync starts it in advance.
//
// # Integrity
//
// The node verifies the checksum of each served index at startup, so a slow disk delays serving. It also verifies them
// in the background, and when you run honua environment drift. A missing or corrupt index is rebuilt automatically.
package dataset

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"path"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// Spec is all that the content of an index depends on.
type Spec struct {
	reader.Options

	// Type is that of the data source.
	Type string
	// Files are read in their order. Each is followed by its sidecars.
	Files []model.DataFile
	// FileColumn and IDColumn are as in index.Options.
	FileColumn, IDColumn string
	// GeometryDialect is as in index.Options.
	GeometryDialect model.Dialect `json:",omitempty"`
	// View is set for a capture.
	View *capturefile.View `json:",omitempty"`
}

// SpecOf returns how a layer reads a source with files of the repository. It leaves out what does not matter for the format,
// so that layers share an index where they can.
func SpecOf(source model.DataSource, layer *model.Layer) Spec {
	spec := specWithoutEpochs(source, layer)
	// The readers of the other formats convert each value to its declared type themselves.
	isJSON := source.Type == model.TypeGeoJSON || source.Type == fileformat.JSON
	convertsDates := isJSON && source.Dialect >= dialects.StandardDates
	for _, p := range layer.Properties {
		if source.Type != fileformat.Capture && spec.Normalize(p.Name) != p.Name {
			spec.Spellings = append(spec.Spellings, p.Name)
		}
		isConvertedDate := convertsDates && (p.Type == "date" || p.Type == "datetime")
		if p.Epoch == "" && p.Format == "" && p.TimeZone == "" && !isConvertedDate {
			continue
		}
		if spec.Epochs == nil {
			spec.Epochs = map[string]reader.Epoch{}
		}
		spec.Epochs[p.Name] = reader.Epoch{Unit: p.Epoch, Type: p.Type, Format: p.Format, TimeZone: p.TimeZone}
		if spec.Types != nil {
			spec.Types[p.Name] = "string" // it holds both a number and a date as they are written
		}
	}
	return spec
}

func specWithoutEpochs(source model.DataSource, layer *model.Layer) Spec {
	spec := Spec{Type: source.Type, Files: FilesOf(&source), FileColumn: source.Options.FileColumn, IDColumn: layer.IDColumn}
	if source.Type == fileformat.Capture {
		return Spec{Dialect: source.Dialect, Type: spec.Type, Files: spec.Files, View: capturefile.ViewOf(layer)}
	}
	if source.Type == model.TypeGeoJSON {
		spec.Dialect = max(source.Dialect, dialects.DataFiles)
		if spec.StrictImport() || (spec.Dialect >= dialects.FileFormats && layer.SRID != geo.WGS84) {
			spec.SRID = layer.SRID
		}
		return spec
	}
	o := source.Options
	if source.Type == fileformat.JSON { // its values have types of their own
		spec.Options = reader.Options{Dialect: source.Dialect, Records: o.Records, X: o.X, Y: o.Y, WKT: o.WKT, SRID: layer.SRID}
		return spec
	}
	spec.Options = reader.Options{
		Dialect: max(source.Dialect, dialects.FileFormats), X: o.X, Y: o.Y, WKT: o.WKT, Delimiter: o.Delimiter, Encoding: o.Encoding,
		HiddenRows: o.HiddenRows, Range: o.Range,
		Table: layer.Table, GeometryColumn: layer.GeometryColumn, SRID: layer.SRID, Types: make(map[string]string, len(layer.Properties)),
	}
	for _, p := range layer.Properties {
		spec.Types[p.Name] = p.Type
	}
	return spec
}

// FilesOf returns the files from which a source's indexes are built.
func FilesOf(source *model.DataSource) []model.DataFile {
	if len(source.Files) == 0 {
		return []model.DataFile{source.Data}
	}
	return source.Files
}

// Key names the index. The folder of a single file does not count, so that a copy for another environment needs no import.
func (s Spec) Key() string {
	if s.FileColumn == "" && len(s.groups()) == 1 {
		s.Files = slices.Clone(s.Files)
		for i := range s.Files {
			s.Files[i].Path = path.Base(s.Files[i].Path)
		}
	}
	sum := sha256.New()
	_ = json.NewEncoder(sum).Encode([]any{index.Version, s}) // texts and numbers always have JSON
	return hex.EncodeToString(sum.Sum(nil))
}

// Size returns the size of all files in bytes.
func (s Spec) Size() (size int64) {
	for _, file := range s.Files {
		size += file.Size
	}
	return size
}

// groups returns the files that are read, each with its sidecars, as positions in Files.
func (s Spec) groups() [][]int {
	paths := make([]string, len(s.Files))
	for i, file := range s.Files {
		paths[i] = file.Path
	}
	format, _ := fileformat.ByName(s.Type)
	return format.Group(int(s.Dialect), paths)
}

// has reports whether one of the files has a hash that matches. matches may be nil. A file in a node's data directory never
// matches: it is the operator's, and may have been moved there from the repository.
func (s Spec) has(matches func(sha256 string) bool) bool {
	return matches != nil && s.Dialect >= dialects.DataFiles && slices.ContainsFunc(s.Files, func(file model.DataFile) bool { return matches(file.SHA256) })
}
