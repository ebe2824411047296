// Package postgis reads layers from PostgreSQL tables and views with PostGIS.
//
// A source is one pool of read-only connections to one database. A request looks up the layer's table in the
// database's system catalog, unless that was done recently, and gets the layer's mapping: which columns it reads, and in
// which form. From the mapping and the request's conditions it builds a statement. Names in it are quoted and come from
// the database's system catalog, and values are bound, never written into the text. Rows arrive in binary form and become
// GeoJSON one by one, so that a page of ten thousand features needs no more memory than one of ten.
//
// The node encodes tiles itself. At low zoom levels, lines and polygons come from a coarseScan. Points come from the
// registry's point cache if their table is cacheable, in EPSG:4326 or 3857, at most 32 MB, and readable within a second.
//
// What is known of tables is guarded by a lock in tables; the lock is not held during queries.
//
// A connection string may hold secrets, or be one. Errors therefore show no part of it, except host, port and
// database if the configuration itself spells them out.
package postgis
