// Package dialects names the dialects of the configuration after the features that they enable. A release adds at most
// one dialect, which all its features share. The numbers of a release never change.
package dialects

// A dialect is the set of rules by which configuration and data files are read. A version is always read in the
// dialect in which it was deployed, so that a digest never changes its meaning. Every node can read a dialect once
// the format with the same number is enabled.
const (
	// Initial is the dialect of 0.1.0: JSON without comments and nulls, with case-sensitive keys.
	Initial = 1
	// Newest is the newest dialect that this build reads.
	Newest = 14
	// OfNodeFiles has the rules for converting the geometries of files on the nodes, which belong to no version.
	OfNodeFiles = WholeShapes
)

// Dialect 2, since 0.2.0.
const (
	Lenient = 2 // JSON as .NET reads it, YAML, and Honua.Server's metadata
)

// Dialect 3, since 0.3.0.
const (
	DataFiles = 3 // path, for GeoJSON files in the folders for data
)

// Dialect 4, since 0.4.0.
const (
	PrivateLayers = 4 // access and filter
	Includes      = 4 // include
	FileFormats   = 4 // CSV, Shapefile and GeoPackage, their options, and an importer that detects and repairs
	Patterns      = 4 // path can be a pattern, and name a file anywhere in the repository
	Terms         = 4 // license and attribution
)

// Dialect 5, since 0.5.0.
const (
	Checks          = 5 // checks and expectedChanges
	RowRestrictions = 5 // restrictions and gates cover the rows and columns of private layers
	StrictImport    = 5 // a file's CRS, encoding and header are obeyed or refused
)

// Dialect 6, since 0.6.0.
const (
	TableChecks = 6 // checks of database layers
	Defects     = 6 // the importer counts damaged rows, and more mistakes are signs
	LooseValues = 6 // absent properties, integers such as 10.0, and rules below a CSV header
)

// Dialect 7, since 0.7.0.
const (
	Captures          = 7 // capture in PostgreSQL data sources
	Freshness         = 7 // the check fresh
	ValueSigns        = 7 // the signs form-changed and cells-emptied
	QuotedCoordinates = 7 // GeoJSON coordinates in quotes are read as numbers
	NoBreakSpaces     = 7 // a key that is indented with no-break spaces is refused
	ZoomRange         = 7 // minZoom and maxZoom
)

// Dialect 8, since 0.8.0.
const (
	ChangeLimits   = 8 // changeLimits, its defaults for captured layers, and the sign definition-changed
	JSONRecords    = 8 // the file format JSON, and its option records
	DatumSpellings = 8 // WGS84 names the datum of WGS 84
	DatasetInfo    = 8 // language, contact, links, translations, time, crs, and descriptions of columns
)

// Dialect 9, since 0.9.0.
const (
	SharedDetection  = 9 // a layer's JSON files share one detected structure; an object with lists may be one feature
	ConsistentPaging = 9 // Ogc.ConsistentPaging
	EpochDates       = 9 // the key `epoch`, for dates that are written as seconds or milliseconds since 1970
	Bounds           = 9 // changeLimits.bounds
	OneLossRule      = 9 // removed and bounds replace the policy's default rule for removed features
	ContactDetails   = 9 // the sign contact-details
)

// Dialect 10, since 0.10.0.
const (
	VisibleIDs    = 10 // a row that a filter hides takes no visible row's id
	EmptyFiles    = 10 // a file without rows satisfies any filter
	StandardDates = 10 // the declared dates of GeoJSON and JSON files are served in the form of RFC 3339
	TracedEdges   = 10 // projected lines and polygons keep their place at the antimeridian and around the poles
	RefinedSigns  = 10 // rounded numbers, lost leading zeros, and phone numbers by the name of their column
	EpochWarnings = 10 // an epoch that `honua layer add` would not choose gets a warning
)

// Dialect 11, since 0.11.0.
const (
	LocalTimes = 11 // a time without a zone in a GeoJSON or JSON file is served without one
	BarePhones = 11 // ten or eleven digits with a leading zero are a phone number, except in a column of ids
	CutShapes  = 11 // projected lines and polygons are cut at the antimeridian
	PairOrder  = 11 // x and y can name the two coordinates in one CSV column, as in geo.0 and geo.1
)

// Dialect 12, since 0.12.0.
const (
	WholeShapes   = 12 // a shape that is cut at the antimeridian is served whole in a CRS that continues there
	NarrowExtents = 12 // the datum check, the signs and GeoParquet files use extents that may cross the antimeridian
	PhoneLists    = 12 // a slash separates two phone numbers, and mobile numbers may have twelve or thirteen digits
	JSONPairOrder = 12 // x and y can name the two coordinates in one JSON string
)

// Dialect 13, since 0.13.0.
const (
	DayUnit          = 13 // a duration can have days, as in 90d
	DeclaredText     = 13 // text is Unicode unless its encoding is declared, and configuration files may be UTF-16
	StatedAxes       = 13 // the order of a pair of coordinates is never assumed, and eastings are never read as degrees
	ExplicitTimes    = 13 // no time zone and no time column is assumed; the keys format and timeZone
	ExactDecimals    = 13 // a decimal in a CSV file keeps its digits
	OnlyMulti        = 13 // a layer of a multi type serves only multi geometries
	PinnedPages      = 13 // Ogc.ConsistentPaging is the default
	PlainParquetBBox = 13 // a GeoParquet file has no bbox that crosses the antimeridian
	Workbooks        = 13 // the file format Excel, and its option hiddenRows
)

// Dialect 14, since 0.14.0.
const (
	ShownValues       = 14 // a cell gives what Excel shows: all sections of its format, 15 digits, no hidden value, and no placeholder of a formula
	SheetGrids        = 14 // notes and totals around a table are left out, merged headings name columns, and the option range
	BoundedWorkbooks  = 14 // the limit of a workbook counts what it produces, and its XML has a limited depth
	LockFiles         = 14 // a pattern does not match the lock file of an open workbook
	StatedHemispheres = 14 // coordinates are negative if their heading or a column says west or south
	AxisNames         = 14 // more names of coordinates, such as Xlongitude and coordonneesXY
	StatedCRS         = 14 // a Shapefile or a GeoPackage that names no CRS needs srid
	NormalizedNames   = 14 // the names of columns and tables are compared in NFC
	RowSecurityKey    = 14 // the key rowSecurity
	NamedSheets       = 14 // a layer names its sheet if a hidden one has coordinates too
	ZippedPackages    = 14 // a GeoPackage can be in a ZIP archive
)
