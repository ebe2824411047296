// Package ogc serves layers over HTTP as OGC API - Features - Part 1: Core (version 1.0), with the conformance classes
// core, oas30, geojson and html; Part 2: Coordinate Reference Systems by Reference; Part 3: Filtering, with CQL2; Part 5:
// Schemas; and the draft of Part 8: Sorting. It also serves the layers as vector tiles (OGC API - Tiles - Part 1: Core),
// and as files to download.
//
// A catalog holds the layers of one deployed version of an environment. Each request gets the current catalog from
// Config.Registry, and is answered from that catalog alone. The Honua-Digest header identifies the catalog. Responses
// that depend only on the catalog are rendered once for each base URL.
//
// An edition is one state of a layer's features: when the features change, the layer gets a new edition id. Only layers
// that read repository files or a captured table have editions. Paging links can be pinned to an edition, so that a
// client never gets pages from different editions (pinning.go). The current edition is also served as a GeoPackage file
// and a GeoParquet file (files.go). Every download, even of a live table, reads one consistent snapshot of the data
// (I31).
//
// Responses are buffered before they are sent, so that a slow client does not hold up other requests, and so that a data
// source that fails midway still results in an HTTP error status. The buffers are limited to 32 MiB of memory and 1 GiB
// of disk space, plus 2 GiB for downloads. One client can use at most half of each limit. The buffers always leave
// 128 MiB of the disk free. When the buffers are full, up to two responses at a time are streamed without buffering.
//
// The extent of a layer without a configured bbox comes from the data source's spatial index, or else from a scan of up
// to five seconds. If the extent is not ready within half a second, the response uses the previous extent.
package ogc
