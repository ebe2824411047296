// Package ogc serves the catalogs of the registry over HTTP as OGC API - Features - Part 1: Core (version 1.0), with the
// conformance classes core, oas30, geojson and html; Part 2: Coordinate Reference Systems by Reference; Part 3: Filtering, with
// CQL2; Part 5: Schemas; and the draft of Part 8: Sorting. The same layers are vector tiles of OGC API - Tiles - Part 1: Core, and
// files to download.
//
// Each request takes the environment's current catalog once and uses no other; the header Honua-Digest names its
// digest. Documents that depend only on the catalog are rendered once for each base URL.
//
// A layer on repository files or on a captured table has editions (I31). Its pages can be pinned to one (pinning.go), and
// the current one is also served as two files (files.go). Any download reads one snapshot.
//
// Responses are buffered before they are sent, so that slow clients block no request and a failure of the source gets a proper
// status. The buffers are limited to 32 MiB of memory and 1 GiB of disk space, plus 2 GiB for downloads. One client can use at
// most half of that, and 128 MiB of disk space stay free. When they are full, up to two responses at a time are streamed.
//
// The extent of a layer without a bbox comes from the source's spatial index, or else from a scan of up to five seconds. A
// response waits half a second for it, and then uses the previous extent.
package ogc
