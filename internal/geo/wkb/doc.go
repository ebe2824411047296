// Package wkb reads geometries in well-known binary, as PostGIS (EWKB) and GeoPackage (ISO 13249-3) store them. It
// writes them as GeoJSON directly, in one pass without intermediate objects, whatever their size. It also converts
// GeoJSON and well-known text to well-known binary.
//
// Heights are kept. Measures are dropped, because GeoJSON cannot represent them. Triangles and surfaces become
// polygons, and curves become lines.
package wkb
