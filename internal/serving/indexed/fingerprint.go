package indexed

import (
	"bytes"
	"encoding/json"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/jsonfile"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// WithColumns returns a feature, as a data source emits it, with some of its properties only, or with all if columns is nil. It
// returns nil for anything else.
func WithColumns(feature []byte, columns map[string]bool) []byte {
	var compact bytes.Buffer
	if err := json.Compact(&compact, feature); err != nil {
		return nil
	}
	parts, err := jsonfile.Split(compact.Bytes())
	if err != nil {
		return nil
	}
	out := append([]byte(nil), `{"type":"Feature"`...)
	if !rawjson.IsNull(parts.ID) {
		out = append(append(out, `,"id":`...), parts.ID...)
	}
	out = append(rawjson.AppendOrNull(append(out, `,"geometry":`...), parts.GeoJSON), `,"properties":{`...)
	for name, value := range rawjson.Members(parts.Properties) {
		if columns != nil && !columns[string(name)] {
			continue
		}
		if out[len(out)-1] != '{' {
			out = append(out, ',')
		}
		out = append(append(append(out, rawjson.Quote(string(name))...), ':'), value...)
	}
	return append(out, "}}"...)
}
