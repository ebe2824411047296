package fileformat

// The names of the formats, as the type of a data source spells them.
const (
	GeoJSON    = "GeoJSON"
	CSV        = "CSV"
	Shapefile  = "Shapefile"
	GeoPackage = "GeoPackage"
)

// formats is never modified. Digests, restrictions and index keys depend on its rows, so a new format or sidecar needs a
// dialect that is not released yet.
var formats = []Format{
	{
		Name:            GeoJSON,
		Noun:            "GeoJSON file",
		Since:           3,
		Extensions:      []string{".geojson", ".json", ".geojsonl", ".geojsons", ".ndjson", ".jsonl"},
		Options:         []string{"fileColumn"},
		HasOwnIDs:       true,
		HasJSONValues:   true,
		InDataDirectory: true,
	},
	{
		Name:       CSV,
		Noun:       "CSV file",
		Since:      4,
		Extensions: []string{".csv", ".tsv", ".psv", ".txt"},
		Sidecars:   []Sidecar{{Extension: ".csvt", Since: 5, Role: Auxiliary}},
		Options:    []string{"x", "y", "wkt", "delimiter", "encoding", "fileColumn"},
	},
	{
		Name:       Shapefile,
		Noun:       "Shapefile",
		Since:      4,
		Extensions: []string{".shp"},
		Archives:   []string{".zip"},
		Sidecars: []Sidecar{
			{Extension: ".cpg", Since: 4, Role: Part},
			{Extension: ".dbf", Since: 4, Role: Part, IdentifiesData: true},
			{Extension: ".prj", Since: 4, Role: Part},
			{Extension: ".shx", Since: 4, Role: Part},
		},
		Options:   []string{"encoding", "fileColumn"},
		HasTables: true, // an archive can hold several
	},
	{
		Name:       GeoPackage,
		Noun:       "GeoPackage",
		Since:      4,
		Extensions: []string{".gpkg"},
		Sidecars: []Sidecar{
			{Extension: ".gpkg-wal", Since: 5, Role: Auxiliary},
			{Extension: ".gpkg-shm", Since: 5, Role: Ignored},
		},
		Options:         []string{"fileColumn"},
		HasTables:       true,
		HasOwnIDs:       true,
		HasJSONValues:   true,
		InDataDirectory: true,
	},
}
