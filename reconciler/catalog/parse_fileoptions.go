package catalog

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// FileOptions say how the files of a data source are read. What is empty is detected.
type FileOptions struct {
	X, Y       string // CSV: the columns with longitude and latitude, or with easting and northing
	WKT        string // CSV: the column with geometries as well-known text
	Delimiter  string // CSV: one character of ASCII
	Encoding   string // CSV and Shapefile: a name such as windows-1252
	FileColumn string // a further column, with the path of the file that each feature comes from
}

// fileOption is one of the FileOptions: its name in files, its value, and the types of data sources that have it.
type fileOption struct {
	name  string
	value *string
	types []string
}

func (o *FileOptions) all() []fileOption {
	csv := []string{TypeCSV}
	return []fileOption{
		{"x", &o.X, csv},
		{"y", &o.Y, csv},
		{"wkt", &o.WKT, csv},
		{"delimiter", &o.Delimiter, csv},
		{"encoding", &o.Encoding, []string{TypeCSV, TypeShapefile}},
		{"fileColumn", &o.FileColumn, fileTypes()},
	}
}

// fileTypes returns the types of data sources whose files can be in the repository.
func fileTypes() []string { return []string{TypeGeoJSON, TypeCSV, TypeShapefile, TypeGeoPackage} }

// fileOptions reads the options of a data source whose type is known.
func (p *parser) fileOptions(v value, s *DataSource) {
	if p.problems.dialect < DialectV4 || s.Type == "" {
		return
	}
	inRepository := v.has("path")
	if connection := v.get("connectionString"); connection.doc != nil && !inRepository && (s.Type == TypeCSV || s.Type == TypeShapefile) {
		connection.fail(CodeInvalid, "a %s is read from this repository only; commit it, and name it in path", fileNoun(s.Type))
	}
	if inRepository && s.Type != TypeGeoJSON {
		v.needAccessDialect("a " + fileNoun(s.Type) + " in the repository")
	}
	for _, option := range s.Options.all() {
		member := v.get(option.name)
		switch {
		case member.doc == nil:
		case inRepository && slices.Contains(option.types, s.Type):
			member.needAccessDialect(option.name)
			p.problems.must = true // an earlier dialect would serve other columns
			*option.value = p.fileOption(option.name, member)
		case inRepository && s.Type != TypeGeoJSON:
			member.fail(CodeInvalid, "is an option of %s, not of %s", strings.Join(option.types, " and "), s.Type)
		default: // earlier dialects accept such a data source
			s.Extra = p.keep(member, s.Extra, nil)
		}
	}
	o := s.Options
	switch {
	case o.WKT != "" && (o.X != "" || o.Y != ""):
		v.get("wkt").fail(CodeInvalid, "is given together with x and y; keep what names the geometry")
	case o.X != "" && !v.has("y"):
		v.missing("y", "is required together with x")
	case o.Y != "" && !v.has("x"):
		v.missing("x", "is required together with y")
	case o.X != "" && o.X == o.Y:
		v.get("y").fail(CodeInvalid, "names the same column as x")
	}
}

func fileNoun(sourceType string) string {
	if sourceType == TypeCSV {
		return "CSV file"
	}
	return sourceType
}

func (p *parser) fileOption(name string, v value) string {
	if !v.expectKind(kindString) {
		return ""
	}
	text := v.text()
	switch name {
	case "delimiter":
		words := map[string]string{"tab": "\t", `\t`: "\t", "comma": ",", "semicolon": ";", "pipe": "|", "space": " "}
		if character, found := words[strings.ToLower(text)]; found {
			return character
		}
		if len(text) != 1 || isLetter(text[0]) || isDigit(text[0]) || strings.ContainsAny(text, "\"\r\n\x00") {
			v.fail(CodeInvalid, `%s cannot separate columns; write one character, such as ";", or tab`, shorten(text))
		}
	case "encoding":
		if _, known := charset.Lookup(text); !known {
			v.fail(CodeUnknownValue, "unknown encoding %s; write it like utf-8, windows-1252, iso-8859-2 or shift_jis", shorten(text))
		}
	default:
		return p.column(v)
	}
	return text
}

// describesItself reports whether a data source tells the table, geometry and system of its layers.
func (p *parser) describesItself(source string) bool { return p.selfDescribing[fold(source)] }

// requireGeometry reports a layer that lacks geometryType or srid, unless its file tells them. The layer then has
// geometries of any type, and the SRID 0.
func (p *parser) requireGeometry(v value, l *Layer) {
	names := []string{"geometryType", "srid"}
	if p.flat {
		names = names[:1]
	}
	switch {
	case p.describesItself(l.DataSource):
		for _, name := range names {
			if !v.has(name) {
				v.needAccessDialect("a layer without " + name)
			}
		}
		if !v.has("geometryType") {
			l.GeometryType = "Geometry"
		}
	default:
		v.require(names...)
	}
}

// needAccessDialect records that dialects before DialectV4 refuse or ignore this value.
func (v value) needAccessDialect(what string) {
	if v.doc.problems.least < DialectV4 { // else the path would be made for nothing
		v.doc.problems.needFrom(DialectV4, v.position(), v.path(), what)
	}
}
