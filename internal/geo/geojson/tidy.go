package geojson

import (
	"bytes"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// IsTidy reports whether a geometry has only the members that are served, and no height that is null.
func IsTidy(object []byte) bool {
	// The quotes of "type", its value and "coordinates".
	return bytes.Count(object, []byte(`"`)) == 6 && !bytes.Contains(object, []byte("null]"))
}

// AppendTidy adds a geometry with only the members that are served. Heights that are null are left out, because
// they are no numbers.
func AppendTidy(out, object []byte) []byte {
	if object[0] != '{' {
		return append(out, object...) // null, or a fault that Parse reports
	}
	kind, coordinates, geometries := geometryMembers(object)
	if len(geometries) > 0 && geometries[0] != '[' {
		return append(out, object...) // a fault that Parse reports
	}
	out = append(append(out, `{"type":`...), orNull(kind)...)
	if geometries != nil {
		out = append(out, `,"geometries":[`...)
		for part := range rawjson.Elements(geometries) {
			if out[len(out)-1] != '[' {
				out = append(out, ',')
			}
			out = AppendTidy(out, part)
		}
		return append(out, "]}"...)
	}
	out = append(out, `,"coordinates":`...)
	return append(append(out, bytes.ReplaceAll(orNull(coordinates), []byte(",null]"), []byte("]"))...), '}')
}

func orNull(value []byte) []byte {
	if len(value) == 0 {
		return []byte("null")
	}
	return value
}
