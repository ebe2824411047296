package reader

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

func isJSON(sourceType string) bool {
	return sourceType == fileformat.GeoJSON || sourceType == fileformat.JSON
}

// identifyObject tells GeoJSON from JSON records, for a file that begins with an object.
func identifyObject(f File) string {
	const searched = 256 << 10
	if strings.HasPrefix(fileformat.Extension(f.Path), ".geojson") {
		return fileformat.GeoJSON
	}
	start := make([]byte, min(f.Size, searched))
	n, _ := f.ReadAt(start, 0) // the reader meets the same error
	if isGeoJSON(normalizedText(start[:n])) {
		return fileformat.GeoJSON
	}
	return fileformat.JSON
}

// isGeoJSON judges the members of the outermost object, because records may have GeoJSON in them. The text is in lower
// case, and may be cut off or damaged.
func isGeoJSON(text []byte) bool {
	types := []string{
		"featurecollection", "feature", "geometrycollection",
		"point", "linestring", "polygon", "multipoint", "multilinestring", "multipolygon",
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	_, _ = decoder.Token() // the opening brace
	for decoder.More() {
		key, keyErr := decoder.Token()
		if key == "features" && bytes.Contains(text, []byte(`"geometry"`)) {
			return true
		}
		var value json.RawMessage
		if keyErr != nil || decoder.Decode(&value) != nil {
			// Programs that sort the keys write the type after the large members.
			beforeType := slices.Contains([]json.Token{"geometry", "geometries", "coordinates", "properties"}, key)
			return beforeType || bytes.Contains(text, []byte(`"featurecollection"`))
		}
		if key == "type" && slices.Contains(types, string(bytes.Trim(value, `"`))) {
			return true
		}
	}
	return false
}
