package stored

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// parseText reads a geometry that is written as GeoJSON, as WKT, or as WKB in hexadecimal digits.
func parseText(text string) (Geometry, error) {
	text = strings.TrimSpace(text)
	if text == "" {
		return Geometry{}, fmt.Errorf("%w: it is an empty text", ErrGeometry)
	}
	if text[0] == '{' {
		encoded, err := wkb.FromGeoJSON([]byte(text))
		return Geometry{WKB: encoded}, err
	}
	if text[0] == '0' {
		decoded, err := hex.DecodeString(text)
		if err != nil {
			return Geometry{}, fmt.Errorf("%w: %s", ErrGeometry, "it begins with hexadecimal digits, but other characters follow")
		}
		return ParseGeometry(decoded)
	}
	srid := 0
	if head, rest, found := strings.Cut(text, ";"); found && strings.HasPrefix(strings.ToUpper(head), "SRID=") {
		number, err := strconv.Atoi(strings.TrimSpace(head[len("SRID="):]))
		if err != nil {
			return Geometry{}, fmt.Errorf("%w: %.20q names no CRS", ErrGeometry, head)
		}
		srid = number
		text = rest
	}
	encoded, err := wkb.FromWKT(text)
	if err != nil {
		return Geometry{}, fmt.Errorf("%w: it is read as WKT: %w", ErrGeometry, err)
	}
	return Geometry{WKB: encoded, SRID: srid}, nil
}
