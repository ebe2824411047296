// Package xlsx reads a sheet of an Excel workbook (ECMA-376, SpreadsheetML). It only decodes cells; package csvfile finds
// the header, the coordinates and the types, as it does in a CSV file.
//
// Rows are streamed from the archive. Only the shared strings, the number formats, the merged ranges and a cache of limited
// size are in memory. No formula is evaluated, and no link to another file is followed.
//
// The package does not use excelize, whose row iterator tells neither the type nor the format of a cell, and ends without
// an error where a sheet is damaged. Its other functions load a whole sheet.
package xlsx

import (
	"context"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/cellrange"
)

// Read is the reader.Func for workbooks.
func (b *Books) Read(ctx context.Context, in reader.Input, out reader.Sink) error {
	book, err := b.open(in)
	if err != nil {
		return err
	}
	s, err := book.chooseSheet(ctx, in, out.Warn)
	if err != nil {
		return err
	}
	if err := s.review(in, out.Warn); err != nil {
		return err
	}
	if err := s.reportMasks(out.Warn); err != nil {
		return err
	}
	table := s.table()
	if s.skipsHiddenRows {
		table.SkippedRows = s.hiddenRows
	}
	if in.ForReview { // a review compares all of a file
		table.HiddenColumns = nil
	}
	if err := csvfile.ReadSheet(ctx, in, out, table); err != nil {
		return fmt.Errorf("sheet %.100q: %w", s.name, err)
	}
	return nil
}

// Tables lists the sheets of a workbook that have values, also the hidden ones. Beside a sheet with coordinates, those
// without, such as a page of notes, are unreadable.
func (b *Books) Tables(ctx context.Context, in reader.Input) (tables []reader.Table, err error) {
	book, err := b.open(in)
	if err != nil {
		return nil, err
	}
	located, others, err := surveySheets(ctx, in, book.sheets)
	if err != nil {
		return nil, err
	}
	for _, s := range located {
		tables = append(tables, reader.Table{Name: s.name})
	}
	for _, s := range others {
		tables = append(tables, reader.Table{Name: s.name, Unreadable: "the sheet has no columns with coordinates", Checksum: s.checksum()})
	}
	return tables, nil
}

// surveySheets returns the sheets with values. If some of them name coordinates, only those are candidates for a layer.
func surveySheets(ctx context.Context, in reader.Input, sheets []*sheet) (candidates, others []*sheet, err error) {
	for _, s := range sheets {
		if err := s.survey(ctx, in.Range); err != nil {
			return nil, nil, err
		}
		switch {
		case s.width == 0:
		case csvfile.NamesGeometry(in, s.table()):
			candidates = append(candidates, s)
		default:
			others = append(others, s)
		}
	}
	if len(candidates) == 0 {
		return others, nil, nil
	}
	return candidates, others, nil
}

// chooseSheet returns the surveyed sheet that the layer names. Without a name, it returns the only visible sheet with
// values, or else the only one that names coordinates.
func (w *openBook) chooseSheet(ctx context.Context, in reader.Input, warn func(reader.Warning)) (*sheet, error) {
	if in.Table != "" {
		at := slices.IndexFunc(w.sheets, func(s *sheet) bool { return in.SameName(s.name, in.Table) })
		if at < 0 {
			return nil, w.missingSheetError(in.Table)
		}
		return w.sheets[at], w.sheets[at].survey(ctx, in.Range)
	}
	hidden := slices.DeleteFunc(slices.Clone(w.sheets), func(s *sheet) bool { return !s.hidden })
	visible := slices.DeleteFunc(slices.Clone(w.sheets), func(s *sheet) bool { return s.hidden })
	located, others, err := surveySheets(ctx, in, visible)
	if err != nil {
		return nil, err
	}
	switch {
	case len(located) > 1:
		err := fmt.Errorf("it has several sheets; set table (--table) to one of %s", namesOf(located))
		return nil, reader.Ask(err, reader.Trial{"table": located[0].name})
	case len(located) == 0 && len(hidden) > 0:
		err := fmt.Errorf("its visible sheets are empty; to publish a hidden one, set table (--table) to one of %s", namesOf(hidden))
		return nil, reader.Ask(err, reader.Trial{"table": hidden[0].name})
	case len(located) == 0 && in.Range != "":
		return nil, reader.NoGeometryError("it has no values in the range " + in.Range)
	case len(located) == 0:
		return nil, reader.NoGeometryError("it is empty")
	}
	if err := checkHiddenSheets(ctx, in, located[0], hidden); err != nil {
		return nil, err
	}
	if len(others) > 0 {
		warn(reader.Warning{Code: "other_sheets", Message: "sheets without coordinates are left out: " + namesOf(others)})
	}
	return located[0], nil
}

// checkHiddenSheets requires the name of the visible sheet if a hidden one could take its place, which would publish it.
func checkHiddenSheets(ctx context.Context, in reader.Input, visible *sheet, hidden []*sheet) error {
	if in.Dialect < dialects.NamedSheets || in.ForReview {
		return nil
	}
	for _, s := range hidden {
		if err := s.survey(ctx, in.Range); err != nil {
			return err
		}
		if s.width > 0 && csvfile.NamesGeometry(in, s.table()) {
			err := fmt.Errorf("the hidden sheet %.100q has coordinates too; set table (--table) to %.100q", s.name, visible.name)
			return reader.Ask(err, reader.Trial{"table": visible.name})
		}
	}
	return nil
}

func (w *openBook) missingSheetError(name string) error {
	err := fmt.Errorf("it has no sheet %.100q; set table (--table) to one of %s", name, namesOf(w.sheets))
	if len(w.sheets) == 0 {
		return err
	}
	return reader.Ask(err, reader.Trial{"table": w.sheets[0].name})
}

func namesOf(sheets []*sheet) string {
	names := make([]string, len(sheets))
	for i, s := range sheets {
		names[i] = s.name
	}
	return cell.List(names)
}

// review deals with what people see differently in Excel than readers would get it.
func (s *sheet) review(in reader.Input, warn func(reader.Warning)) error {
	s.skipsHiddenRows = in.HiddenRows == model.HiddenRowsSkip
	if s.hiddenRows > 0 && in.HiddenRows == "" && !in.ForReview {
		// A forgotten filter hides rows that belong to the data, and an author hides those that do not.
		err := fmt.Errorf("sheet %.100q has %s, beginning with row %d; clear its filter, or set hiddenRows (--hidden-rows) to publish or skip",
			s.name, english.Plural(s.hiddenRows, "hidden row", "hidden rows"), s.firstHiddenRow)
		return reader.Ask(err, reader.Trial{"hiddenRows": model.HiddenRowsSkip})
	}
	if s.rowsBelow > 0 { // the table may have grown
		warn(reader.Warning{
			Code: "below_range", Count: s.rowsBelow,
			Message: fmt.Sprintf("the range ends in row %d, which leaves out %s with values", s.area.Bottom, english.Plural(s.rowsBelow, "row", "rows")),
		})
	}
	tall := slices.DeleteFunc(slices.Clone(s.merged), func(r cellrange.Range) bool {
		isOutside := r.Bottom <= s.area.Top || r.Top > s.area.Bottom || !s.area.HasColumn(r.Left)
		return r.Top == r.Bottom || (s.hasRange && isOutside)
	})
	if len(tall) > 0 {
		warn(reader.Warning{
			Code: "merged_cells", Count: len(tall),
			Message: fmt.Sprintf("cells are merged across rows, beginning with row %d; as in a CSV export, only the first of these rows has the value", tall[0].Top),
		})
	}
	return nil
}
