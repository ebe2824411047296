//go:build system

package workbooks

import (
	"encoding/xml"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// shownCell is a cell as LibreOffice has read it.
type shownCell struct {
	XMLName  xml.Name
	Repeated int       `xml:"number-columns-repeated,attr"`
	Type     string    `xml:"urn:oasis:names:tc:opendocument:xmlns:office:1.0 value-type,attr"`
	Number   string    `xml:"value,attr"`
	Date     string    `xml:"date-value,attr"`
	Time     string    `xml:"time-value,attr"`
	Text     shownText `xml:"p"`
}

// shownText is a paragraph. OpenDocument writes some spaces as elements.
type shownText string

func (s *shownText) UnmarshalXML(d *xml.Decoder, _ xml.StartElement) error {
	for depth := 1; depth > 0; {
		token, err := d.Token()
		if err != nil {
			return err
		}
		switch token := token.(type) {
		case xml.StartElement:
			depth++
			if token.Name.Local == "s" {
				count := 1
				if len(token.Attr) > 0 {
					count, _ = strconv.Atoi(token.Attr[0].Value) // its only attribute is a number
				}
				*s += shownText(strings.Repeat(" ", count))
			}
		case xml.EndElement:
			depth--
		case xml.CharData:
			*s += shownText(token)
		}
	}
	return nil
}

// shownSheets returns the cells of a workbook by sheet, row and column.
func shownSheets(t *testing.T, content []byte) (sheets [][][]shownCell) {
	t.Helper()
	dir := t.TempDir()
	path := filepath.Join(dir, "book.xlsx")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	profile := "-env:UserInstallation=file://" + filepath.Join(dir, "profile")
	convert := exec.CommandContext(t.Context(), "soffice", profile, "--headless", "--convert-to", "fods", "--outdir", dir, path)
	if out, err := convert.CombinedOutput(); err != nil {
		t.Fatalf("soffice: %v: %s", err, out)
	}
	converted, err := os.ReadFile(strings.TrimSuffix(path, ".xlsx") + ".fods")
	if err != nil {
		t.Fatal(err)
	}
	var document struct {
		Sheets []struct {
			Rows []struct {
				Repeated int         `xml:"number-rows-repeated,attr"`
				Cells    []shownCell `xml:",any"`
			} `xml:"table-row"`
		} `xml:"body>spreadsheet>table"`
	}
	if err := xml.Unmarshal(converted, &document); err != nil {
		t.Fatal(err)
	}
	const maxRepeats = 50 // empty cells are repeated up to the end of the sheet
	for _, sheet := range document.Sheets {
		var rows [][]shownCell
		for _, row := range sheet.Rows {
			var cells []shownCell
			for _, c := range row.Cells {
				for range min(max(c.Repeated, 1), maxRepeats) {
					cells = append(cells, c)
				}
			}
			for range min(max(row.Repeated, 1), maxRepeats) {
				rows = append(rows, cells)
			}
		}
		sheets = append(sheets, rows)
	}
	return sheets
}
