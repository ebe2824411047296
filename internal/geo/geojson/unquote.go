package geojson

import (
	"bytes"
	"encoding/json"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// UnquoteCoordinates turns coordinates such as "4.3" into numbers, and drops a height that is any other string, such as
// "NaN". Other strings stay, for Parse to report. It takes the result of AppendTidy, and returns nil if nothing changes.
func UnquoteCoordinates(object []byte) []byte {
	var out []byte
	copied := 0
	axis := 0
	for at := 1; at < len(object)-1 && object[0] == '{'; at++ {
		switch object[at] {
		case '[':
			axis = 0
		case ',':
			axis++
		case '"':
			end := rawjson.Skip(object, at)
			number := bytes.TrimSpace(object[at+1 : end-1])
			switch {
			case object[at-1] == ':' || object[end] == ':': // no element of an array
			case rawjson.IsNumber(number) && json.Valid(number):
				out = append(append(out, object[copied:at]...), number...)
				copied = end
			case axis >= 2 && object[end] == ']':
				out = append(out, object[copied:at-len(",")]...)
				copied = end
			}
			at = end - 1
		}
	}
	if out == nil {
		return nil
	}
	return append(out, object[copied:]...)
}
