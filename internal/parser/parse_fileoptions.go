package parser

import (
	"cmp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/syntax/cellrange"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
)

// FileOption is one of the FileOptions: its name in files, and its value.
type FileOption struct {
	Name  string
	Value *string
}

// FileOptionsOf lists the options in a fixed order.
func FileOptionsOf(o *model.FileOptions) []FileOption {
	return []FileOption{
		{"x", &o.X},
		{"y", &o.Y},
		{"wkt", &o.WKT},
		{"delimiter", &o.Delimiter},
		{"encoding", &o.Encoding},
		{"fileColumn", &o.FileColumn},
		{"records", &o.Records},
		{"hiddenRows", &o.HiddenRows},
		{"range", &o.Range},
	}
}

// laterOwner returns the format with which an option came, if that is later than dialects.FileFormats.
func laterOwner(option string) (fileformat.Format, bool) {
	owner, found := fileformat.ByName(fileformat.WithOption(option)[0])
	return owner, found && owner.Since > dialects.FileFormats
}

// fileOptions reads the options of a data source whose type is known.
func (p *parser) fileOptions(v value, s *model.DataSource) {
	if p.problems.dialect < dialects.FileFormats || s.Type == "" {
		return
	}
	fileFormat, isFile := fileformat.ByName(s.Type)
	inRepository := v.has("path")
	if connection := v.get("connectionString"); connection.doc != nil && !inRepository && isFile && !fileFormat.InDataDirectory {
		connection.fail(model.CodeInvalid, "a %s is read from this repository only; commit it, and name it in path", fileFormat.Noun)
	}
	since := cmp.Or(model.Dialect(fileFormat.Since), dialects.FileFormats) // a database with a path is refused elsewhere
	knowsOptions := inRepository && since >= dialects.FileFormats
	if knowsOptions {
		v.needDialect(since, "a "+cmp.Or(fileFormat.Noun, s.Type)+" in the repository")
	}
	for _, option := range FileOptionsOf(&s.Options) {
		member := v.get(option.Name)
		owner, isLater := laterOwner(option.Name)
		switch {
		case member.doc == nil:
		case isLater && !slices.Contains(p.known.dataSource, option.Name): // it is an unknown key
		case isLater && s.Type != owner.Name: // earlier dialects accept it with any value
			member.warn(model.CodeNoEffect, "has no effect: it is an option of %s, not of %s", owner.Name, s.Type)
			s.Extra = member.store(s.Extra)
		case inRepository && slices.Contains(fileFormat.Options, option.Name):
			member.needDialect(dialects.FileFormats, option.Name)
			p.problems.must = true // an earlier dialect would serve other columns
			*option.Value = p.FileOption(option.Name, member)
		case knowsOptions:
			member.fail(model.CodeInvalid, "is an option of %s, not of %s", english.WordSeries(fileformat.WithOption(option.Name), "and"), s.Type)
		default: // earlier dialects accept such a data source
			s.Extra = p.keep(member, s.Extra, nil)
		}
	}
	o := s.Options
	switch {
	case o.WKT != "" && (o.X != "" || o.Y != ""):
		v.get("wkt").fail(model.CodeInvalid, "is given together with x and y; keep what names the geometry")
	case o.X != "" && !v.has("y"):
		v.missing("y", "is required together with x")
	case o.Y != "" && !v.has("x"):
		v.missing("x", "is required together with y")
	case o.X != "" && o.X == o.Y:
		v.get("y").fail(model.CodeInvalid, "names the same column as x")
	}
}

func (p *parser) FileOption(name string, v value) string {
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
			v.fail(model.CodeInvalid, `%s cannot separate columns; write one character, such as ";", or tab`, excerpt.Quote(text))
		}
	case "hiddenRows":
		return p.word(v, "value", hiddenRowsValues())
	case "range":
		v.needDialect(dialects.SheetGrids, "range")
		if _, err := cellrange.Parse(text); err != nil {
			v.fail(model.CodeInvalid, "%s is no range of cells; %v", excerpt.Quote(text), err)
		}
	case "encoding":
		_, known := charset.LookupStored(text)
		if !known && p.problems.dialect >= dialects.DeclaredText {
			_, known = charset.Lookup(text)
			v.needDialect(dialects.DeclaredText, "the encoding "+excerpt.Quote(text))
		}
		if !known {
			v.fail(model.CodeUnknownValue, "unknown encoding %s; write it like utf-8, windows-1252, iso-8859-2 or shift_jis", excerpt.Quote(text))
		}
	default:
		return p.column(v)
	}
	return text
}

func hiddenRowsValues() []string { return []string{model.HiddenRowsPublish, model.HiddenRowsSkip} }

// describesItself reports whether a data source tells the table, geometry and system of its layers.
func (p *parser) describesItself(source string) bool { return p.selfDescribing[model.Fold(source)] }

// requireGeometry reports a layer that lacks geometryType or srid, unless its file tells them. The layer then has
// geometries of any type, and the SRID 0.
func (p *parser) requireGeometry(v value, l *model.Layer) {
	names := []string{"geometryType", "srid"}
	if p.flat {
		names = names[:1]
	}
	switch {
	case p.describesItself(l.DataSource):
		for _, name := range names {
			if !v.has(name) {
				v.needDialect(dialects.FileFormats, "a layer without "+name)
			}
		}
		if !v.has("geometryType") {
			l.GeometryType = "Geometry"
		}
	case l.DataSource == "" && !p.complete: // its data source may be in the file that could not be read
	default:
		v.require(names...)
	}
}
