package csvfile

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// readCSVT returns the type of each column in the .csvt beside the file, as GDAL and QGIS write it: in lower case, and
// without widths. It returns nil if there is no such file.
func (t *table) readCSVT() ([]string, error) {
	file, found := t.in.Sidecars[".csvt"]
	if !found {
		return nil, nil
	}
	if advice := reader.PointerAdvice(file); advice != "" {
		return nil, fmt.Errorf("its .csvt: %s", advice)
	}
	content, err := io.ReadAll(io.LimitReader(file.Stream(), 64*cell.MaxColumns))
	if err != nil {
		return nil, err
	}
	line := strings.NewReplacer(`"`, "", " ", "").Replace(strings.ToLower(string(charset.DecodeUnchecked(content))))
	var types []string
	for word := range strings.FieldsFuncSeq(line, func(r rune) bool { return strings.ContainsRune(",;\t\r\n", r) }) {
		if name, width, _ := strings.Cut(word, "("); strings.Trim(width, "0123456789.)") == "" {
			word = name
		}
		if _, known := typeOfCSVT(word); !known {
			return nil, fmt.Errorf("type %d of its .csvt is unknown; write String, Integer, Real, Date, Time, DateTime, WKT, CoordX or CoordY", len(types)+1)
		}
		types = append(types, word)
	}
	if len(types) != len(t.names) {
		return nil, fmt.Errorf("its .csvt has %d types, but line %d names %d columns; correct the .csvt, or delete it", len(types), t.line, len(t.names))
	}
	return types, nil
}

// typeOfCSVT returns the type of property for a type of a .csvt. It is empty for geometries and coordinates.
func typeOfCSVT(word string) (kind string, known bool) {
	switch word {
	case "string", "time", "binary", "string(uuid)":
		return "string", true
	case "integer", "integer64", "integer(int16)":
		return "integer", true
	case "real", "real(float32)":
		return "number", true
	case "integer(boolean)", "boolean":
		return "boolean", true
	case "date", "datetime":
		return word, true
	case "string(json)", "jsonstringlist", "jsonintegerlist", "jsoninteger64list", "jsonreallist":
		return "json", true
	case "wkt", "coordx", "coordy", "point(x)", "point(y)":
		return "", true
	}
	return "", false
}

// declaredLocation returns the columns that a .csvt marks as the geometry, if it does.
func declaredLocation(types []string) (at location, found bool) {
	at = location{x: -1, y: -1, wkt: -1}
	for i, word := range types {
		switch word {
		case "wkt":
			return location{x: -1, y: -1, wkt: i}, true
		case "coordx", "point(x)":
			at.x = i
		case "coordy", "point(y)":
			at.y = i
		}
	}
	return at, at.x >= 0 && at.y >= 0
}

// declare gives a column the type of the .csvt. A layer may list another, unless that would make numbers of strings.
func (c *column) declare(word string) error {
	c.declared, _ = typeOfCSVT(word)
	if c.declared == "string" && isNumeric(c.kind) {
		return fmt.Errorf("its .csvt declares column %q as a string, but the layer lists it as %s; change the type with %s", c.name, c.kind, reader.UpdateCommand)
	}
	c.kind = cmp.Or(c.kind, c.declared)
	return nil
}
