// Package mvt writes vector tiles in version 2.1 of Mapbox's format (https://github.com/mapbox/vector-tile-spec), for
// sources that cannot do it themselves.
package mvt
