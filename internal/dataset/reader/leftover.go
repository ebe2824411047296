package reader

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// LeaveOut adds to f.Leftovers a JSON value that the feature has in the file, but that is not served. A review compares
// such values too.
func (f *Feature) LeaveOut(name string, value []byte) {
	f.Leftovers = append(f.Leftovers, remainder.Leftover{Name: name, Value: value})
}

// LeaveOutGeometry is like LeaveOut, but `value` is the feature's original geometry from the file, encoded as JSON. Call
// it if some part of that geometry is not served.
func (f *Feature) LeaveOutGeometry(name string, value []byte) {
	f.Leftovers = append(f.Leftovers, remainder.Leftover{Name: name, Value: value, IsGeometry: true})
}

// LeaveOutGeometryText is like LeaveOutGeometry, for a geometry that the file stores as text and the reader converts to
// WKB. It adds a leftover in only two cases: the conversion failed, or the text is GeoJSON, which can have members that
// WKB cannot represent.
func (f *Feature) LeaveOutGeometryText(name string, text []byte) {
	var compact bytes.Buffer
	switch {
	case bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) && json.Compact(&compact, text) == nil:
		f.LeaveOutGeometry(name, compact.Bytes())
	case len(f.WKB) == 0:
		f.LeaveOutGeometry(name, TextValue(text))
	}
}

// TextValue returns `text` as a JSON string. The text may be in any encoding. Invalid UTF-8 is escaped instead of
// replaced, so that different bytes still give different strings.
func TextValue(text []byte) []byte {
	if valid := strings.ToValidUTF8(string(text), ""); len(valid) < len(text) {
		return rawjson.Quote(fmt.Sprintf("%+q", text))
	}
	return rawjson.Quote(string(text))
}

// BinaryValue returns a JSON string with a short hash of `data`, so that binary values can be compared.
func BinaryValue(data []byte) []byte {
	sum := sha256.Sum256(data)
	return fmt.Appendf(nil, `"binary data %x"`, sum[:8])
}
