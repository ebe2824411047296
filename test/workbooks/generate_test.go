//go:build system

package workbooks

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/cellrange"
	"github.com/honua-io/honua-gitops/test/lib/seed"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

const (
	featuresPerSheet = 6
	columnsPerSheet  = 18
)

// column generates the cells of one column.
type column struct {
	// name describes it in a failure.
	name string
	cell func() any
}

// table is a generated sheet, with the place of its features.
type table struct {
	sheet   workbook.Sheet
	columns []column
	// top is the row of the first feature, and left the column of the first of `columns`. Both count from 0.
	top, left int
}

type generator struct {
	*rand.Rand

	from1904 bool
}

// tables returns sheets that together have every kind of column once.
func (g generator) tables() (tables []table) {
	columns := g.columns()
	g.Shuffle(len(columns), func(i, j int) { columns[i], columns[j] = columns[j], columns[i] })
	for some := range slices.Chunk(columns, columnsPerSheet) {
		tables = append(tables, g.table(fmt.Sprint("Sheet ", len(tables)), some))
	}
	return tables
}

func (g generator) columns() (columns []column) {
	for _, kind := range []struct {
		formats  []string
		builtIns []int
		value    func() workbook.Formatted
	}{
		{codeFormats(), nil, g.code},
		{quantityFormats(), []int{0, 1, 2, 3, 4, 9, 10, 11, 12, 13, 37, 38, 39, 40, 48}, g.quantity},
		{dateFormats(), []int{14, 15, 16, 17}, func() workbook.Formatted { return g.day(0) }},
		{dateTimeFormats(), []int{22}, func() workbook.Formatted { return g.day(g.IntN(86_400)) }},
		{timeFormats(), []int{18, 19, 20, 21, 45, 47}, g.clock},
		{durationFormats(), []int{46}, g.duration},
	} {
		add := func(format string, builtIn int) {
			columns = append(columns, column{fmt.Sprintf("format %d %s", builtIn, format), func() any {
				v := kind.value()
				v.Format = format
				v.BuiltIn = builtIn
				return v
			}})
		}
		for _, format := range kind.formats {
			add(format, 0)
		}
		for _, id := range kind.builtIns {
			add("", id)
		}
	}
	return append(columns, column{"formulas", g.formula}, column{"texts", g.text}, column{"booleans", func() any { return g.IntN(2) == 0 }})
}

func (g generator) code() workbook.Formatted {
	return workbook.Formatted{Value: float64(1 + g.Int64N(int64(math.Pow10(2+g.IntN(10)))))}
}

func (g generator) quantity() workbook.Formatted {
	return workbook.Formatted{Value: float64(g.IntN(20_000_000)-5_000_000) / math.Pow10(g.IntN(5))}
}

// almost writes a number of seconds as Excel does in a strict workbook: slightly too small.
func almost(seconds int) string {
	return time.Unix(int64(seconds-1), 0).UTC().Format(time.TimeOnly) + ".9999999999984025"
}

func (g generator) day(seconds int) workbook.Formatted {
	origin := time.Date(1899, time.December, 30, 0, 0, 0, 0, time.UTC)
	if g.from1904 {
		origin = time.Date(1904, time.January, 1, 0, 0, 0, 0, time.UTC)
	}
	serial := 100 + g.IntN(60_000)
	iso := origin.AddDate(0, 0, serial).Format(time.DateOnly)
	if seconds > 0 {
		iso += "T" + almost(seconds)
	}
	return workbook.Formatted{Value: float64(serial) + float64(seconds)/86_400, ISO: iso}
}

func (g generator) clock() workbook.Formatted {
	seconds := 1 + g.IntN(86_399)
	return workbook.Formatted{Value: float64(seconds) / 86_400, ISO: almost(seconds)}
}

func (g generator) duration() workbook.Formatted {
	minutes := g.IntN(10_000)
	return workbook.Formatted{Value: float64(minutes) / 1440, ISO: fmt.Sprintf("PT%dH%dM0.000S", minutes/60, minutes%60)}
}

func (g generator) formula() any {
	share := float64(1+g.IntN(99)) / 100
	return workbook.Formatted{Value: share * 100, Formula: strconv.FormatFloat(share, 'f', -1, 64) + "*100"}
}

func (g generator) text() any {
	n := g.IntN(100)
	return seed.Pick[any](g.Rand,
		fmt.Sprintf("%05d", n), fmt.Sprint("Łódź & <", n, ">"),
		workbook.Raw(fmt.Sprintf(`t="inlineStr"><is><t>%d</t></is>`, n)),
		workbook.Raw(`t="inlineStr"><is><r><t>東</t></r><r><t>京</t></r><rPh sb="0" eb="2"><t>トウキョウ</t></rPh></is>`),
		workbook.Raw(fmt.Sprintf(`t="str"><f>"No. "&amp;%d</f><v>No. %[1]d</v>`, n)),
	)
}

func columnName(i int) string { return fmt.Sprint("c", i) }

// table lays out some columns, with a title, a header of two rows, merged values, notes and totals at random.
func (g generator) table(name string, columns []column) table {
	t := table{sheet: workbook.Sheet{Name: name}, columns: columns, left: g.IntN(2)}
	lon := t.left + len(columns)
	lat := lon + 1
	row := 0
	if g.IntN(2) == 0 {
		t.set(row, t.left, "Sites of the district")
		t.merge(row, t.left, row, lat)
		row += 2
	}
	headerRows := 1 + g.IntN(2)
	for i := range columns {
		t.set(row, t.left+i, columnName(i))
		t.merge(row, t.left+i, row+headerRows-1, t.left+i)
	}
	if headerRows == 2 {
		t.set(row, lon, "Coordinates")
		t.merge(row, lon, row, lat)
	}
	t.top = row + headerRows
	t.set(t.top-1, lon, "Longitude")
	t.set(t.top-1, lat, "Latitude")
	end := t.top + featuresPerSheet
	for row = t.top; row < end; row++ {
		for i, c := range columns {
			t.set(row, t.left+i, c.cell())
		}
		t.set(row, lon, 7+g.Float64())
		t.set(row, lat, 51+g.Float64())
	}
	tall := t.left + g.IntN(len(columns))
	t.merge(t.top+1, tall, t.top+2, tall)
	t.set(t.top+g.IntN(featuresPerSheet), lat+1+g.IntN(2), "check this")
	if g.IntN(2) == 0 {
		t.set(end, t.left, "Razem")
		sum := fmt.Sprintf("SUBTOTAL(103,%s:%s)", cellrange.CellName(lat, t.top+1), cellrange.CellName(lat, end))
		t.set(end, lat, workbook.Formatted{Value: featuresPerSheet, Formula: sum})
		end++
	}
	t.set(end+g.IntN(2), t.left, "Source: the district")
	return t
}

func (t *table) set(row, column int, value any) {
	rows := &t.sheet.Rows
	*rows = append(*rows, make([][]any, max(0, row+1-len(*rows)))...)
	cells := &(*rows)[row]
	*cells = append(*cells, make([]any, max(0, column+1-len(*cells)))...)
	(*cells)[column] = value
}

func (t *table) merge(top, left, bottom, right int) {
	if top < bottom || left < right {
		t.sheet.Merged = append(t.sheet.Merged, cellrange.CellName(left, top+1)+":"+cellrange.CellName(right, bottom+1))
	}
}
