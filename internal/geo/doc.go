// Package geo defines the values that every layer of geodata code shares: bounding boxes, CRSs, queries, cursors, tiles,
// and the findings of checks. Its subpackages hold the algorithms and encodings: cql, projection, planar, wkb, geojson and mvt.
//
// Geodata flows one way: geo, then internal/dataset, then internal/serving/registry, then api/ogc. Nothing in geo opens a data
// source or keeps state about one.
package geo
