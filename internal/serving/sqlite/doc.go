// Package sqlite reads layers from GeoPackage files (OGC 12-128r17) in the data directory.
//
// A source is one path. It keeps the file there open as a read-only SQLite database, and looks every few seconds
// whether the file has been replaced. A request holds the file that was current when it began. From the layer's table
// it gets a mapping: which columns it reads. From the mapping and the request's conditions it builds a statement. Names in
// it are quoted and come from the file, and values are bound. Conditions that SQLite cannot evaluate exactly are
// checked for each row: the R-tree, if there is one, finds the candidates for a box, and the geometry itself decides.
//
// Layers are compared with the tables gpkg_contents and gpkg_geometry_columns. NewSQLite reads other SQLite databases,
// which do not have those tables, in the same way.
package sqlite
