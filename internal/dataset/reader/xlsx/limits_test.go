package xlsx

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

func openBytes(content []byte) (*openBook, error) {
	return openWorkbook(reader.File{ReaderAt: bytes.NewReader(content), Size: int64(len(content))}, dialects.Newest)
}

// surveyed returns the sheet whose element worksheet has this XML.
func surveyed(t *testing.T, xml string) (*sheet, error) {
	t.Helper()
	parts := workbook.Of().Parts()
	parts["xl/worksheets/sheet1.xml"] = "<worksheet>" + xml + "</worksheet>"
	book, err := openBytes(workbook.Pack(parts))
	if err != nil {
		t.Fatal(err)
	}
	if err := book.readValues(); err != nil {
		t.Fatal(err)
	}
	return book.sheets[0], book.sheets[0].survey(t.Context(), "")
}

// cellsOf lists the rows of a surveyed sheet, as in "1,2;3,".
func cellsOf(s *sheet) (string, error) {
	var lines []string
	r := newRows(s)
	for r.Scan() {
		lines = append(lines, string(bytes.Join(r.Row().Cells, []byte(","))))
	}
	return strings.Join(lines, ";"), r.Err()
}

func TestSheetMayUseExcelsWholeGridAnd2000Columns(t *testing.T) {
	for rows, valid := range map[string]bool{
		`<row r="1048576"><c><v>1</v></c></row>`:    true,
		`<row r="1048577"><c><v>1</v></c></row>`:    false,
		`<row r="1048575"/><row/>`:                  true,
		`<row r="1048576"/><row/>`:                  false,
		`<row r="0"/>`:                              false,
		`<row><c r="XFD1"/></row>`:                  true,
		`<row><c r="XFE1"/></row>`:                  false,
		`<row><c r="XFD1"/><c/></row>`:              false,
		`<row><c r="B1"/><c r="B1"/></row>`:         false,
		`<row><c r="BXX1"><v>1</v></c></row><row/>`: true, // column 2,000
		`<row><c r="BXY1"><v>1</v></c></row><row/>`: false,
	} {
		if _, err := surveyed(t, "<sheetData>"+rows+"</sheetData>"); (err == nil) != valid {
			t.Errorf("%s: %v", rows, err)
		}
	}
}

func TestEachRangeOfHiddenColumnsIncludesBothEnds(t *testing.T) {
	for columns, want := range map[string][]int{
		`<col min="2" max="4" hidden="1"/>`:                                 {2, 3, 4},
		`<col min="1" max="1" width="0"/><col min="3" max="3" hidden="1"/>`: {1, 3},
		`<col min="1" max="1" hidden="1" width="9"/><col min="2" max="3"/>`: {1},
		`<col min="1999" max="16384" hidden="1"/>`:                          {1999, 2000},
	} {
		s, err := surveyed(t, "<cols>"+columns+"</cols>")
		var got []int
		for i, hidden := range s.hiddenColumns {
			if hidden {
				got = append(got, i+1)
			}
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%s: got %v, %v; want %v", columns, got, err, want)
		}
	}
}

func TestSurveyCountsEveryHiddenRowWithAValue(t *testing.T) {
	const value = "<c><v>1</v></c></row>"
	s, err := surveyed(t, `<sheetData><row hidden="1"/><row>`+value+`<row hidden="1">`+value+`<row>`+value+`<row ht="0">`+value+"</sheetData>")
	if err != nil || s.hiddenRows != 2 || s.firstHiddenRow != 3 {
		t.Errorf("%d hidden rows from %d on, %v; want 2 from 3 on", s.hiddenRows, s.firstHiddenRow, err)
	}
}

func TestEachMergedRangeKeepsOnlyItsFirstCell(t *testing.T) {
	const grid = `<row><c><v>1</v></c><c><v>2</v></c><c><v>3</v></c></row>`
	for ranges, want := range map[string]string{
		"A1:B1":         "1,,3;1,2,3;1,2,3",
		"B1:C2":         "1,2,;1,,;1,2,3",
		"A1:A2 C1:C3":   "1,2,3;,2,;1,2,",
		"B3:C3 A1:B1":   "1,,3;1,2,3;1,2,",
		"A1:B1 A2:A3":   "1,,3;1,2,3;,2,3",
		"A1:XFD1":       "1,,;1,2,3;1,2,3",
		"A1:XFD1 A1:A2": "overlap",
	} {
		xml := "<sheetData>" + strings.Repeat(grid, 3) + "</sheetData><mergeCells>"
		for cells := range strings.FieldsSeq(ranges) {
			xml += `<mergeCell ref="` + cells + `"/>`
		}
		s, err := surveyed(t, xml+"</mergeCells>")
		if err != nil {
			t.Fatal(err)
		}
		for pass := 1; pass <= 2; pass++ { // an import reads the rows several times
			got, err := cellsOf(s)
			if err != nil {
				got = "overlap"
			}
			if got != want {
				t.Errorf("%s, pass %d: got %s, %v; want %s", ranges, pass, got, err, want)
			}
		}
	}
}

func TestSheetsShareTheRoomOfTheCache(t *testing.T) {
	sheetOf := func(name string, rows int) workbook.Sheet {
		return workbook.Sheet{Name: name, Rows: slices.Repeat([][]any{{strings.Repeat(name, 100)}}, rows)}
	}
	for name, test := range map[string]struct {
		rows    [2]int
		dropped [2]bool
	}{
		"both fit":                        {[2]int{1, 2}, [2]bool{false, false}},
		"each would fit alone":            {[2]int{2, 2}, [2]bool{false, true}},
		"a dropped cache leaves its room": {[2]int{5, 3}, [2]bool{true, false}},
	} {
		sheets := []workbook.Sheet{sheetOf("a", test.rows[0]), sheetOf("b", test.rows[1])}
		book, err := openBytes(workbook.Book{Sheets: sheets}.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		book.cacheRoom = 350
		err = errors.Join(book.readValues(), book.sheets[0].survey(t.Context(), ""), book.sheets[1].survey(t.Context(), ""))
		if err != nil {
			t.Fatal(err)
		}
		for i, s := range book.sheets {
			want := strings.Join(slices.Repeat([]string{strings.Repeat(s.name, 100)}, test.rows[i]), ";")
			if got, err := cellsOf(s); got != want || err != nil || s.cache.dropped != test.dropped[i] {
				t.Errorf("%s: sheet %s has %d bytes, %v; its cache was dropped: %t", name, s.name, len(got), err, s.cache.dropped)
			}
		}
	}
}

// padded is an archive at the end of a larger file of zeros.
type padded struct {
	archive []byte
	size    int64
}

func (p padded) ReadAt(into []byte, offset int64) (int, error) {
	clear(into)
	start := p.size - int64(len(p.archive))
	if zeros := max(0, start-offset); zeros < int64(len(into)) {
		copy(into[zeros:], p.archive[offset+zeros-start:])
	}
	if rest := p.size - offset; rest < int64(len(into)) {
		return int(rest), io.EOF
	}
	return len(into), nil
}

// claiming returns a file of some size, with empty parts that claim to unpack to the given sizes.
func claiming(t *testing.T, fileSize int64, sizes ...uint64) reader.File {
	t.Helper()
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for i, size := range sizes {
		if _, err := archive.CreateRaw(&zip.FileHeader{Name: fmt.Sprint(i), UncompressedSize64: size}); err != nil {
			t.Fatal(err)
		}
	}
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	return reader.File{ReaderAt: padded{out.Bytes(), fileSize}, Size: fileSize}
}

func exceedsALimit(err error) bool {
	return err != nil && strings.Contains(err.Error(), "more than its limit")
}

func TestPartsTogetherMayUnpackTo200TimesTheFileWithin16MiBAnd2GiB(t *testing.T) {
	for fileSize, limit := range map[int64]uint64{1000: 16 << 20, 1 << 20: 200 << 20, 100 << 20: 2 << 30} {
		for _, total := range []uint64{limit - 1, limit, limit + 1} {
			_, err := openWorkbook(claiming(t, fileSize, limit/2, 1, total-limit/2-1), dialects.Newest)
			// Within the limit, the reader goes on, and misses the parts of a workbook.
			if exceedsALimit(err) != (total > limit) || errors.Is(err, errMissingPart) == (total > limit) {
				t.Errorf("%d bytes that unpack to %d: %v", fileSize, total, err)
			}
		}
	}
}

func TestPartInMemoryIsLimitedTo256MiB(t *testing.T) {
	for size, refused := range map[uint64]bool{256 << 20: false, 256<<20 + 1: true} {
		file := claiming(t, 1000, size)
		archive, err := zip.NewReader(file, file.Size)
		if err != nil {
			t.Fatal(err)
		}
		_, stringsErr := readSharedStrings(archive.File[0], dialects.Newest)
		stylesErr := new(values).readFormats(archive.File[0], dialects.Newest)
		if exceedsALimit(stringsErr) != refused || exceedsALimit(stylesErr) != refused {
			t.Errorf("%d bytes: the strings give %v, and the styles %v", size, stringsErr, stylesErr)
		}
	}
}

func TestTwoSheetsCannotShareAPart(t *testing.T) {
	parts := workbook.Book{Sheets: []workbook.Sheet{{Name: "A"}, {Name: "B"}}}.Parts()
	const links = "xl/_rels/workbook.xml.rels"
	parts[links] = strings.Replace(parts[links], "sheet2.xml", "sheet1.xml", 1)
	if _, err := openBytes(workbook.Pack(parts)); err == nil {
		t.Error("the workbook is accepted")
	}
}

func TestSharedStringsEndWithTheLastOne(t *testing.T) {
	s := sharedStrings{text: []byte("abc"), ends: []uint32{1, 1, 3}}
	for i, want := range map[int]string{-1: "missing", 0: "a", 1: "", 2: "bc", 3: "missing"} {
		if text, found := s.at(i); found != (want != "missing") || (found && string(text) != want) {
			t.Errorf("string %d is %q, %t; want %q", i, text, found, want)
		}
	}
}

func TestLimitCountsATextEachTimeThatItIsUsed(t *testing.T) {
	long := strings.Repeat("x", 32<<10)
	wideHeader := []any{"lon", "lat"}
	for i := range 128 {
		wideHeader = append(wideHeader, fmt.Sprintf("%0248d.", i))
	}
	for name, bookOf := range map[string]func(rows int) workbook.Book{
		"shared text": func(rows int) workbook.Book { return withValues(slices.Repeat([]any{long}, rows)...) },
		"names of columns": func(rows int) workbook.Book {
			return workbook.Of(append([][]any{wideHeader}, slices.Repeat([][]any{{1, 2}}, rows)...)...)
		},
	} {
		// Each row takes about 32 KiB, so 512 of them reach 16 MiB.
		if got := read(t, bookOf(500).Bytes(), reader.Options{}); got.Err != nil {
			t.Errorf("%s within the limit: %v", name, got.Err)
		}
		got := read(t, bookOf(520).Bytes(), reader.Options{})
		if !strings.Contains(fmt.Sprint(got.Err), "limit of 16 MiB") || len(got.Properties) > 0 {
			t.Errorf("%s: got %d features, %v", name, len(got.Properties), got.Err)
		}
		if got := read(t, bookOf(520).Bytes(), reader.Options{Dialect: dialects.Workbooks}); got.Err != nil {
			t.Errorf("%s in a stored version: %v", name, got.Err)
		}
	}
}

func TestEveryPartIsLimitedTo100Levels(t *testing.T) {
	book := withValues("a")
	book.Sheets[0].TableWithTotals = "A8:B9"
	for name, content := range book.Parts() {
		if name == "[Content_Types].xml" { // it is not read
			continue
		}
		if strings.HasSuffix(content, "/>") {
			content = strings.TrimSuffix(content, "/>") + "></table>"
		}
		end := strings.LastIndex(content, "</")
		nested := func(levels int) []byte {
			parts := book.Parts()
			parts[name] = content[:end] + strings.Repeat("<a>", levels-1) + strings.Repeat("</a>", levels-1) + content[end:]
			return workbook.Pack(parts)
		}
		read(t, nested(100), reader.Options{}).Says("")
		read(t, nested(101), reader.Options{}).Says("error: deeper than its limit of 100 levels")
		read(t, nested(101), reader.Options{Dialect: dialects.Workbooks}).Says("")
	}
}

func TestFormatIsLimitedTo1024Bytes(t *testing.T) {
	read(t, withValues(formatted(1, strings.Repeat("#", 1024))).Bytes(), reader.Options{}).Says("")
	read(t, withValues(formatted(1, strings.Repeat("#", 1025))).Bytes(), reader.Options{}).Says("error: limit of 1024 bytes")
}

func TestSheetsOfAWorkbookShareOneReadingOfItsTexts(t *testing.T) {
	var books Books
	open := func(path, text string) *values {
		in := reader.Input{File: readertest.File("a.xlsx", withValues(text).Bytes()), Dialect: dialects.Newest}
		in.DiskPath = path
		book, err := books.open(in)
		if err != nil {
			t.Fatal(err)
		}
		return book.values
	}
	old := open("old", "a")
	next := open("next", "a")
	if old == next || open("old", "a") != old || open("next", "a") != next {
		t.Error("two versions that are read in turns do not keep their own texts")
	}
	if edited := open("next", "b"); edited == next {
		t.Error("an edited file has its earlier texts")
	}
	if open("old", "a") == old {
		t.Error("a third workbook has displaced none")
	}
}
