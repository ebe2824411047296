package devcluster

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/honua-io/honua-gitops/internal/config"
)

// parseBaseMap reads the value of --base-map: "osm", a URL template of raster tiles, or "" for none.
func parseBaseMap(value string) (config.BaseMap, error) {
	switch value {
	case "":
		return config.BaseMap{}, nil
	case "osm":
		return config.BaseMap{URL: "https://tile.openstreetmap.org/{z}/{x}/{y}.png", Attribution: "© OpenStreetMap contributors"}, nil
	}
	parsed, err := url.Parse(value)
	isWeb := err == nil && parsed.Host != "" && (parsed.Scheme == "http" || parsed.Scheme == "https")
	isTemplate := strings.Contains(value, "{z}") && strings.Contains(value, "{x}") && strings.Contains(value, "{y}")
	if !isWeb || !isTemplate {
		return config.BaseMap{}, fmt.Errorf("--base-map %q is neither osm nor a tile URL such as https://tiles.example.org/{z}/{x}/{y}.png", value)
	}
	return config.BaseMap{URL: value}, nil
}
