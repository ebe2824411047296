// Package editions tests that a client's download of a layer never mixes two editions (I31), with real
// nodes, PostGIS, nginx and GDAL.
package editions
