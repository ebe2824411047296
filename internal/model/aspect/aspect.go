// Package aspect answers "did this layer change?". An aspect is a group of related fields, such as those that decide who
// may read the layer (Access) or where its rows come from (Origin). The variable `tables` assigns each field of
// model.Layer and model.DataSource to an aspect, and a caller names the aspects that it depends on:
//
//	changed := aspect.Changed(before, after) | aspect.Changed(oldSource, newSource)
//	if changed.Any(aspect.Origin | aspect.Geometry) {
//
// The package reads the fields by reflection.
package aspect

// Set is a set of aspects.
type Set uint

const (
	// Labels are the texts that describe a layer to people.
	Labels Set = 1 << iota
	// Listing is the rest of a layer's entry in the collections: its id, service, stated extent, zoom range, time columns,
	// additional CRSs and unknown keys.
	Listing
	// Access is who may read the layer.
	Access
	// SourceName is how the configuration names and declares the layer's data source.
	SourceName
	// FilePath is the location of the source's file. Readers see it only through the option fileColumn.
	FilePath
	// Table is the type of the source, and the table or the file contents that the layer reads.
	Table
	// Database is the database that has the table, whichever hosts serve it. It never changes without Connection.
	Database
	// Connection is the whole connection string, including hosts, password, pool sizes and timeouts.
	Connection
	// Import is how files and captures are read. It can change with the dialect, without an edit.
	Import
	// Geometry is the geometry column and its CRS.
	Geometry
	// Shape is the id column and the geometry type of the features.
	Shape
	// Filter selects the published rows.
	Filter
	// Columns are the names and types of the published columns.
	Columns
	// Checks are the assertions about the rows.
	Checks
	// Limits bound how much of the layer may change without approval.
	Limits

	// All has every aspect.
	All = Limits<<1 - 1
	// None is the aspect of a field that readers cannot notice, such as a position in a file.
	None Set = 0
	// Origin has the aspects that decide where the rows come from. It includes the whole connection string, because
	// guards must not take one server for another.
	Origin = Table | Database | Connection
)

// Any reports whether the sets have an aspect in common.
func (s Set) Any(other Set) bool { return s&other != 0 }
