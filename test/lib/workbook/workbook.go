// Package workbook writes Excel workbooks for tests and benchmarks, in the form in which Excel saves them.
package workbook

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/cellrange"
)

// Formatted is a number with a format, such as 00000 or yyyy-mm-dd.
type Formatted struct {
	Value  float64
	Format string
	// BuiltIn is the number of a built-in format, instead of Format.
	BuiltIn int
	// Formula has the Value as its result. It may be empty.
	Formula string
	// ISO is the Value of a date or a time as a strict workbook has it.
	ISO string
}

// Raw is the XML of a cell after its reference, such as `t="e"><v>#N/A</v>`.
type Raw string

// Sheet is a worksheet. A cell is nil, a string, an int, a float64, a bool, Formatted or Raw.
type Sheet struct {
	Name   string
	Rows   [][]any
	Hidden bool
	// HiddenRows and HiddenColumns count from 1.
	HiddenRows, HiddenColumns []int
	// Merged has ranges such as A1:C1.
	Merged []string
	// TableWithTotals is the range of an Excel table whose last row has its totals, or empty.
	TableWithTotals string
}

// Book is a workbook.
type Book struct {
	Sheets   []Sheet
	From1904 bool
	// Strict writes Strict Open XML.
	Strict bool
	// AwaitsCalculation asks Excel to calculate the formulas when it opens the workbook.
	AwaitsCalculation bool
}

// Of returns a workbook with one sheet, named Data.
func Of(rows ...[]any) Book { return Book{Sheets: []Sheet{{Name: "Data", Rows: rows}}} }

const (
	mainNamespace = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`
	linkTypes     = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	linkList      = `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">%s</Relationships>`
	link          = `<Relationship Id="%s" Type="` + linkTypes + `/%s" Target="%s"/>`
	contentType   = `<Override PartName="/xl/%s" ContentType="application/vnd.openxmlformats-officedocument.spreadsheetml.%s+xml"/>`
	firstFormat   = 164 // the lower numbers are built in
)

// Bytes returns the file.
func (b Book) Bytes() []byte { return Pack(b.Parts()) }

// Parts returns the XML of each part by its name.
func (b Book) Parts() map[string]string {
	w := writer{numbers: map[string]int{}, strict: b.Strict}
	parts := map[string]string{}
	var sheets, links, types strings.Builder
	add := func(id, kind, name, content string) {
		parts["xl/"+name] = content
		fmt.Fprintf(&links, link, id, kind, name)
		fmt.Fprintf(&types, contentType, name, kind)
	}
	for i, s := range b.Sheets {
		state := "visible"
		if s.Hidden {
			state = "hidden"
		}
		fmt.Fprintf(&sheets, `<sheet name="%s" sheetId="%d" state="%s" r:id="rId%[2]d"/>`, escape(s.Name), i+1, state)
		add(fmt.Sprint("rId", i+1), "worksheet", fmt.Sprintf("worksheets/sheet%d.xml", i+1), w.sheet(s))
		if s.TableWithTotals != "" {
			table := fmt.Sprintf("tables/table%d.xml", i+1)
			parts["xl/"+table] = fmt.Sprintf(`<table %s id="%d" displayName="Table%[2]d" ref="%s" totalsRowCount="1"/>`, mainNamespace, i+1, s.TableWithTotals)
			parts[fmt.Sprintf("xl/worksheets/_rels/sheet%d.xml.rels", i+1)] = fmt.Sprintf(linkList, fmt.Sprintf(link, "rId1", "table", "../"+table))
		}
	}
	add("styles", "styles", "styles.xml", w.styles())
	add("strings", "sharedStrings", "sharedStrings.xml", "<sst "+mainNamespace+">"+w.strings.String()+"</sst>")
	fmt.Fprintf(&types, contentType, "workbook.xml", "sheet.main")
	parts["xl/workbook.xml"] = fmt.Sprintf(`<workbook %s xmlns:r="%s"><workbookPr date1904="%t"/><sheets>%s</sheets><calcPr fullCalcOnLoad="%t"/></workbook>`,
		mainNamespace, linkTypes, b.From1904, &sheets, b.AwaitsCalculation)
	parts["xl/_rels/workbook.xml.rels"] = fmt.Sprintf(linkList, &links)
	parts["_rels/.rels"] = fmt.Sprintf(linkList, fmt.Sprintf(link, "rId1", "officeDocument", "xl/workbook.xml"))
	parts["[Content_Types].xml"] = `<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types">` +
		`<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>` + types.String() + "</Types>"
	if b.Strict {
		namespaces := strings.NewReplacer(
			"http://schemas.openxmlformats.org/spreadsheetml/2006/main", "http://purl.oclc.org/ooxml/spreadsheetml/main",
			linkTypes, "http://purl.oclc.org/ooxml/officeDocument/relationships",
		)
		for name, content := range parts {
			parts[name] = namespaces.Replace(content)
		}
	}
	return parts
}

// Pack returns the archive of some parts.
func Pack(parts map[string]string) []byte {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(parts)) {
		part, _ := archive.Create(name) // writing to memory does not fail
		fmt.Fprint(part, xml.Header, parts[name])
	}
	_ = archive.Close() // as above
	return out.Bytes()
}

// writer collects what the sheets share.
type writer struct {
	strings strings.Builder
	numbers map[string]int // of the shared strings
	formats []Formatted    // by style, from 1
	strict  bool
}

func (w *writer) sheet(s Sheet) string {
	var out strings.Builder
	out.WriteString("<worksheet " + mainNamespace + "><cols>")
	for _, column := range s.HiddenColumns {
		fmt.Fprintf(&out, `<col min="%d" max="%[1]d" hidden="1"/>`, column)
	}
	out.WriteString("</cols><sheetData>")
	for i, row := range s.Rows {
		fmt.Fprintf(&out, `<row r="%d" hidden="%t">`, i+1, slices.Contains(s.HiddenRows, i+1))
		for column, value := range row {
			if value != nil {
				fmt.Fprintf(&out, `<c r="%s" %s</c>`, cellrange.CellName(column, i+1), w.cell(value))
			}
		}
		out.WriteString("</row>")
	}
	out.WriteString("</sheetData><mergeCells>")
	for _, cells := range s.Merged {
		fmt.Fprintf(&out, `<mergeCell ref="%s"/>`, cells)
	}
	out.WriteString("</mergeCells>")
	if s.TableWithTotals != "" {
		fmt.Fprintf(&out, `<tableParts><tablePart xmlns:r="%s" r:id="rId1"/></tableParts>`, linkTypes)
	}
	return out.String() + "</worksheet>"
}

func (w *writer) cell(value any) string {
	switch v := value.(type) {
	case Raw:
		return string(v)
	case bool:
		return fmt.Sprintf(`t="b"><v>%d</v>`, map[bool]int{true: 1}[v])
	case string:
		if _, known := w.numbers[v]; !known {
			w.numbers[v] = len(w.numbers)
			fmt.Fprintf(&w.strings, `<si><t xml:space="preserve">%s</t></si>`, escape(v))
		}
		return fmt.Sprintf(`t="s"><v>%d</v>`, w.numbers[v])
	case Formatted:
		return w.formatted(v)
	case float64:
		return fmt.Sprintf(`><v>%.17g</v>`, v)
	}
	return fmt.Sprintf(`><v>%d</v>`, value)
}

func (w *writer) formatted(v Formatted) string {
	format := Formatted{Format: v.Format, BuiltIn: v.BuiltIn}
	if !slices.Contains(w.formats, format) {
		w.formats = append(w.formats, format)
	}
	style := slices.Index(w.formats, format) + 1
	formula := ""
	if v.Formula != "" {
		formula = "<f>" + escape(v.Formula) + "</f>"
	}
	if w.strict && v.ISO != "" {
		return fmt.Sprintf(`s="%d" t="d">%s<v>%s</v>`, style, formula, v.ISO)
	}
	return fmt.Sprintf(`s="%d">%s<v>%.17g</v>`, style, formula, v.Value)
}

func (w *writer) styles() string {
	var formats, styles strings.Builder
	for i, format := range w.formats {
		id := format.BuiltIn
		if format.Format != "" {
			id = firstFormat + i
			fmt.Fprintf(&formats, `<numFmt numFmtId="%d" formatCode="%s"/>`, id, escape(format.Format))
		}
		fmt.Fprintf(&styles, `<xf numFmtId="%d" applyNumberFormat="1"/>`, id)
	}
	return fmt.Sprintf(`<styleSheet %s><numFmts>%s</numFmts><cellXfs><xf numFmtId="0"/>%s</cellXfs></styleSheet>`, mainNamespace, &formats, &styles)
}

func escape(text string) string {
	var out strings.Builder
	_ = xml.EscapeText(&out, []byte(text)) // writing to memory does not fail
	return out.String()
}
