// Package registry holds what this node serves: one immutable Catalog for each environment, and the drivers that read
// its data sources.
//
// A Catalog is built from one version and counts its users. A request acquires the current catalog, reads everything
// from it, and releases it, so that a replacement in between does not affect the request. When the last user of a
// replaced catalog has released it, its data sources are closed, except those that another catalog uses.
//
// A catalog is built in one of two ways. Staging uses Strict: it opens every source and compares every layer with it,
// and an error prevents the build. Start-up and catch-up use Structural: it opens no source, so that an unreachable
// source only makes its own layers unavailable. Each source is opened at its first request.
//
// The tile cache has 64 MiB by default. Its keys have the layer's revision and the source's state, so tiles and ETags survive
// deployments of other layers. The point cache (featurecache.go) has twice as much: the first dense tile of a table loads all
// its points, and further tiles need no scan. After a deployment, up to 20 layers of each source are preloaded for two seconds.
//
// Messages show connection strings as they are written, with their placeholders. The values of placeholders are read
// on the node when a source is opened, and are removed from the errors of drivers.
package registry
