package export

import (
	"fmt"
	"io"
	"strings"
	"testing"
)

// BenchmarkParquetGeometry measures features without properties, so the conversion to WKB dominates.
func BenchmarkParquetGeometry(b *testing.B) {
	ring := strings.Repeat("[13.4049541,52.5200066],", 99) + "[13.4049541,52.5200066]"
	for kind, coordinates := range map[string]string{"Point": "[13.4049541,52.5200066]", "Polygon": "[[" + ring + "]]"} {
		feature := fmt.Appendf(nil, `{"id":1,"geometry":{"type":%q,"coordinates":%s}}`, kind, coordinates)
		b.Run(kind, func(b *testing.B) {
			writer := NewParquet(io.Discard, Layer{Compact: true})
			for b.Loop() {
				if err := writer.Add(b.Context(), feature); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
