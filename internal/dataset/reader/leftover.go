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

// LeaveOut records a JSON value of the feature that is not served.
func (f *Feature) LeaveOut(name string, value []byte) {
	f.Leftovers = append(f.Leftovers, remainder.Leftover{Name: name, Value: value})
}

// LeaveOutGeometry records the geometry as the file has it, in JSON, because a part of it is not served.
func (f *Feature) LeaveOutGeometry(name string, value []byte) {
	f.Leftovers = append(f.Leftovers, remainder.Leftover{Name: name, Value: value, IsGeometry: true})
}

// LeaveOutGeometryText is for a geometry that was read from a text into WKB. It records the text if that could not be
// read, or if it is GeoJSON, whose other members do not fit into WKB.
func (f *Feature) LeaveOutGeometryText(name string, text []byte) {
	var compact bytes.Buffer
	switch {
	case bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) && json.Compact(&compact, text) == nil:
		f.LeaveOutGeometry(name, compact.Bytes())
	case len(f.WKB) == 0:
		f.LeaveOutGeometry(name, TextValue(text))
	}
}

// TextValue returns a text in any encoding as a JSON string. Bytes that are not UTF-8 are escaped, so that they differ too.
func TextValue(text []byte) []byte {
	if valid := strings.ToValidUTF8(string(text), ""); len(valid) < len(text) {
		return rawjson.Quote(fmt.Sprintf("%+q", text))
	}
	return rawjson.Quote(string(text))
}

// BinaryValue returns a JSON string that stands for binary data.
func BinaryValue(data []byte) []byte {
	sum := sha256.Sum256(data)
	return fmt.Appendf(nil, `"binary data %x"`, sum[:8])
}
