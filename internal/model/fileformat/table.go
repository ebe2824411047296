package fileformat

import "github.com/honua-io/honua-gitops/internal/model/dialects"

// The names of the formats, as the type of a data source spells them.
const (
	GeoJSON    = "GeoJSON"
	CSV        = "CSV"
	Shapefile  = "Shapefile"
	GeoPackage = "GeoPackage"
	JSON       = "JSON"
	Excel      = "Excel"
)

// Capture is the type of the data sources that stand for captured tables. No configuration can name it, so it has no Format.
const Capture = "Capture"

// formats is never modified. Digests, restrictions and index keys depend on its rows, so a new format or sidecar needs a
// dialect that is not released yet.
var formats = []Format{
	{
		Name:            GeoJSON,
		Noun:            "GeoJSON file",
		Since:           dialects.DataFiles,
		Extensions:      []string{".geojson", ".json", ".geojsonl", ".geojsons", ".ndjson", ".jsonl"},
		Options:         []string{"fileColumn"},
		HasOwnIDs:       true,
		HasJSONValues:   true,
		InDataDirectory: true,
	},
	{
		Name:       CSV,
		Noun:       "CSV file",
		Since:      dialects.FileFormats,
		Extensions: []string{".csv", ".tsv", ".psv", ".txt"},
		Sidecars:   []Sidecar{{Extension: ".csvt", Since: dialects.StrictImport, Role: Auxiliary}},
		Options:    []string{"x", "y", "wkt", "delimiter", "encoding", "fileColumn"},
	},
	{
		Name:       Shapefile,
		Noun:       "Shapefile",
		Since:      dialects.FileFormats,
		Extensions: []string{".shp"},
		Archives:   []string{".zip"},
		Sidecars: []Sidecar{
			{Extension: ".cpg", Since: dialects.FileFormats, Role: Part},
			{Extension: ".dbf", Since: dialects.FileFormats, Role: Part, IdentifiesData: true},
			{Extension: ".prj", Since: dialects.FileFormats, Role: Part},
			{Extension: ".shx", Since: dialects.FileFormats, Role: Part},
		},
		Options:   []string{"encoding", "fileColumn"},
		HasTables: true, // an archive can hold several
	},
	{
		Name:       GeoPackage,
		Noun:       "GeoPackage",
		Since:      dialects.FileFormats,
		Extensions: []string{".gpkg"},
		Sidecars: []Sidecar{
			{Extension: ".gpkg-wal", Since: dialects.StrictImport, Role: Auxiliary},
			{Extension: ".gpkg-shm", Since: dialects.StrictImport, Role: Ignored},
		},
		Options:         []string{"fileColumn"},
		HasTables:       true,
		HasOwnIDs:       true,
		HasJSONValues:   true,
		InDataDirectory: true,
	},
	{
		Name:          JSON,
		Noun:          "JSON file",
		Since:         dialects.JSONRecords,
		Extensions:    []string{".json"}, // GeoJSON has it too; only the content tells them apart
		Options:       []string{"records", "x", "y", "wkt", "fileColumn"},
		HasOwnIDs:     true,
		HasJSONValues: true,
	},
	{
		Name:       Excel,
		Noun:       "workbook",
		Since:      dialects.Workbooks,
		Extensions: []string{".xlsx"},
		Options:    []string{"x", "y", "wkt", "hiddenRows", "range", "fileColumn"},
		HasTables:  true,
	},
}
