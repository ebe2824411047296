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
)

// Formatted is a number with a format, such as 00000 or yyyy-mm-dd.
type Formatted struct {
	Value  float64
	Format string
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
}

// Book is a workbook with at most 26 columns in each sheet.
type Book struct {
	Sheets   []Sheet
	From1904 bool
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
	w := writer{numbers: map[string]int{}}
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
	}
	add("styles", "styles", "styles.xml", w.styles())
	add("strings", "sharedStrings", "sharedStrings.xml", "<sst "+mainNamespace+">"+w.strings.String()+"</sst>")
	fmt.Fprintf(&types, contentType, "workbook.xml", "sheet.main")
	parts["xl/workbook.xml"] = fmt.Sprintf(`<workbook %s xmlns:r="%s"><workbookPr date1904="%t"/><sheets>%s</sheets></workbook>`,
		mainNamespace, linkTypes, b.From1904, &sheets)
	parts["xl/_rels/workbook.xml.rels"] = fmt.Sprintf(linkList, &links)
	parts["_rels/.rels"] = fmt.Sprintf(linkList, fmt.Sprintf(link, "rId1", "officeDocument", "xl/workbook.xml"))
	parts["[Content_Types].xml"] = `<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types">` +
		`<Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>` + types.String() + "</Types>"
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
	formats []string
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
				fmt.Fprintf(&out, `<c r="%c%d" %s</c>`, 'A'+column, i+1, w.cell(value))
			}
		}
		out.WriteString("</row>")
	}
	out.WriteString("</sheetData><mergeCells>")
	for _, cells := range s.Merged {
		fmt.Fprintf(&out, `<mergeCell ref="%s"/>`, cells)
	}
	return out.String() + "</mergeCells></worksheet>"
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
		if !slices.Contains(w.formats, v.Format) {
			w.formats = append(w.formats, v.Format)
		}
		return fmt.Sprintf(`s="%d"><v>%.17g</v>`, slices.Index(w.formats, v.Format)+1, v.Value)
	case float64:
		return fmt.Sprintf(`><v>%.17g</v>`, v)
	}
	return fmt.Sprintf(`><v>%d</v>`, value)
}

func (w *writer) styles() string {
	var formats, styles strings.Builder
	for i, format := range w.formats {
		fmt.Fprintf(&formats, `<numFmt numFmtId="%d" formatCode="%s"/>`, firstFormat+i, escape(format))
		fmt.Fprintf(&styles, `<xf numFmtId="%d"/>`, firstFormat+i)
	}
	return fmt.Sprintf(`<styleSheet %s><numFmts>%s</numFmts><cellXfs><xf numFmtId="0"/>%s</cellXfs></styleSheet>`, mainNamespace, &formats, &styles)
}

func escape(text string) string {
	var out strings.Builder
	_ = xml.EscapeText(&out, []byte(text)) // writing to memory does not fail
	return out.String()
}
