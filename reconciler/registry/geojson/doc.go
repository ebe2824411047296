// Package geojson serves layers from indexes, which hold their features as GeoJSON. It opens GeoJSON files in the data
// directory, and is the registry.Importer for files of every format in the repository.
//
// If a file in the data directory changes, new data replace the old ones within the refresh interval. If it vanishes or
// becomes invalid, the old data are still served, and the checks report the problem.
package geojson
