package geojson

import (
	"bytes"
	"encoding/json"
	"testing"
)

func FuzzUnquoteCoordinatesKeepsJSONValid(f *testing.F) {
	f.Add(`{"type":"LineString","coordinates":[["1","2","NaN"],[3,"4e0","5"]]}`)
	f.Add(`{"type":"GeometryCollection","geometries":["1",[1,2],"x",{"type":"Point","coordinates":["\"","01",""]}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		var compact bytes.Buffer
		if json.Compact(&compact, []byte(text)) != nil {
			return
		}
		if got := UnquoteCoordinates(AppendTidy(nil, compact.Bytes())); got != nil && !json.Valid(got) {
			t.Errorf("%s becomes %s", text, got)
		}
	})
}
