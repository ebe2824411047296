// Package datafiles publishes generated files of every format with the last release and with this build, and compares what
// is accepted, what is served in each CRS, and which signs planted damage raises. GDAL writes the files, and GEOS judges
// the served polygons.
package datafiles
