// Package editions tests that a reader's copy of a layer is one publication (I31), with real nodes, PostGIS, nginx and GDAL.
package editions
