// Package export writes features into files for download: CSV tables for spreadsheets, GeoPackages and GeoParquet. A
// writer takes one feature at a time, and its use of memory does not grow with their number.
package export
