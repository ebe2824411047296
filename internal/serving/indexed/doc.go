// Package indexed is the driver for all indexed files: CSV, Shapefile, GeoPackage and GeoJSON in the repository, and
// GeoJSON in the data directory. It is named after the form in which an index stores its features, and is the
// registry.Importer for the files of the repository.
//
// If a file in the data directory changes, new data replace the old ones within the refresh interval. If it vanishes or
// becomes invalid, the old data are still served, and the checks report the problem.
package indexed
