package devcluster

import (
	"fmt"

	"github.com/honua-io/honua-gitops/internal/config"
)

// parseBaseMap reads the value of --base-map: "osm", a URL template of raster tiles, or "" for none.
func parseBaseMap(value string) (config.BaseMap, error) {
	switch value {
	case "":
		return config.BaseMap{}, nil
	case "osm":
		return config.BaseMap{URL: config.OpenStreetMapTiles, Attribution: "© OpenStreetMap contributors"}, nil
	}
	if !config.IsTileURL(value) {
		return config.BaseMap{}, fmt.Errorf("--base-map %q is neither osm nor a tile URL such as https://tiles.example.org/{z}/{x}/{y}.png", value)
	}
	return config.BaseMap{URL: value}, nil
}
