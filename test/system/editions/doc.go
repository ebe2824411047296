// Package editions tests that a client's download of a layer never mixes two editions (I31). An edition is one state of
// a layer's features. A new edition begins when a changed capture or data file is published. The tests use real nodes,
// PostGIS, nginx and GDAL.
package editions
