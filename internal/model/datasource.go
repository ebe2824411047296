package model

import (
	"encoding/json"
	"path"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// The types of data sources.
const (
	TypePostgreSQL = "PostgreSQL"          // PostGIS
	TypeGeoPackage = fileformat.GeoPackage // a file of the repository, or under the data directory
	TypeGeoJSON    = fileformat.GeoJSON    // a file of the repository, or under the data directory
	TypeSQLite     = "SQLite"              // a file under the data directory whose tables hold geometries
	TypeCSV        = fileformat.CSV        // a table of the repository with coordinates or WKT
	TypeShapefile  = fileformat.Shapefile  // a .shp of the repository with its sidecars, or a .zip
)

// DataSource is a database or file with the features of layers.
type DataSource struct {
	ID, Type         string
	ConnectionString string     // unexpanded: ${NAME} and ${file:PATH} stand as written; empty if Data names a file
	Data             DataFile   // the file that Path names, or zero; for a pattern or several files, one digest and the size of all
	Path             string     // the property path as it is written
	Files            []DataFile // all files that Path names, in the order of their names; each .shp is followed by its sidecars
	Dialect          Dialect    // in which the files are read; zero without a Path
	Options          FileOptions
	Capture          *Capture `json:",omitempty"` // nil if its tables are served live
	Description      string
	Shared           bool     // it comes from shared-config.json
	Overrides        Position // where shared-config.json defines the same id; zero if it does not
	Extra            map[string]json.RawMessage
	Pos              Position
	// Field is the path of the source in its file, such as dataSources[0], if it is in metadata.json or included.
	Field string
}

// Capture says how the tables of a data source are captured.
type Capture struct {
	// Every is the interval of scheduled reads. With 0, tables are read only on request.
	Every time.Duration
	// ApproveAlways makes every change need approval.
	ApproveAlways bool
}

// DataFile is a file of the repository with the features of layers. A version has only its path, size and hash.
type DataFile struct {
	Path   string // from the root of the repository
	SHA256 string // lower-case hex
	Size   int64
}

// FileOptions say how the files of a data source are read. What is empty is detected.
type FileOptions struct {
	X, Y       string // CSV, Excel and JSON: the columns with longitude and latitude, or with easting and northing
	WKT        string // CSV, Excel and JSON: the column with geometries as well-known text
	Delimiter  string // CSV: one character of ASCII
	Encoding   string // CSV and Shapefile: a name such as windows-1252
	FileColumn string // a further column, with the path of the file that each feature comes from
	Records    string `json:",omitempty"` // JSON: the path of the records, such as data.stops
	HiddenRows string `json:",omitempty"` // Excel: HiddenRowsPublish or HiddenRowsSkip; without it, a sheet with such rows is refused
	Range      string `json:",omitempty"` // Excel: the cells of the table, such as B3:H
}

// The values of FileOptions.HiddenRows.
const (
	HiddenRowsPublish = "publish"
	HiddenRowsSkip    = "skip"
)

// committed reports whether the data are in the repository.
func (s *DataSource) committed() bool { return s.Data.SHA256 != "" }

// IsDatabase reports whether the source has tables whose rows change without a commit: PostgreSQL, or an SQLite or
// GeoPackage file on the nodes. s may be nil.
func (s *DataSource) IsDatabase() bool {
	return s != nil && s.Path == "" && !s.committed() && s.Type != TypeGeoJSON
}

// FilePath returns the path, relative to the data directory, that the connection string of a GeoJSON, GeoPackage or
// SQLite source names, cleaned: the whole string, or the value of "File=…", "Data Source=…" or "Filename=…" up to a
// semicolon. Of SQLite it may be absolute.
func FilePath(connection string) string {
	for part := range strings.SplitSeq(connection, ";") {
		key, value, found := strings.Cut(part, "=")
		if found && Spelled(strings.TrimSpace(key), []string{"File", "Data Source", "DataSource", "Filename"}) != "" {
			connection = strings.Trim(strings.TrimSpace(value), `"'`)
			break
		}
	}
	return path.Clean(strings.TrimSpace(connection))
}
