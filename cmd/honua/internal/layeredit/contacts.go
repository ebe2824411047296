package layeredit

import (
	"context"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/dataset/profile"
	"github.com/honua-io/honua-gitops/internal/model"
)

// contactWarnings names the published columns that contain email addresses or phone numbers.
func (e *Editor) contactWarnings(ctx context.Context, source model.DataSource, found *inspection) ([]string, error) {
	columns := found.searchedColumns()
	if len(columns) == 0 {
		return nil, nil
	}
	read := e.profileFile
	if source.Type == model.TypePostgreSQL {
		read = e.profileTable
	}
	profiles := make([]profile.Column, len(columns))
	for i, name := range columns {
		profiles[i].Detector = profile.DetectorFor(name)
	}
	readErr := read(ctx, source, found, columns, profiles)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	var warnings []string
	for i, name := range columns {
		summary := profiles[i].Summary()
		warn := func(kind string, matches profile.Matches) {
			if matches.Count > 0 {
				warnings = append(warnings, contactWarning(name, kind, matches, name == found.Layer.IDColumn))
			}
		}
		warn("an email address", summary.Emails)
		warn("a phone number", summary.Phones)
	}
	if readErr != nil { // a slow view can still be published
		rows := english.Plural(int(profiles[0].Summary().Rows), "row", "rows")
		warnings = append(warnings, fmt.Sprintf(
			"not all rows were searched for email addresses and phone numbers; the search stopped after %s: %v", rows, readErr))
	}
	return warnings, nil
}

func contactWarning(column, kind string, matches profile.Matches, isID bool) string {
	remedy := "remove the column from the layer's properties"
	if isID {
		remedy = "choose another id column, and remove this one from the layer's properties"
	}
	return fmt.Sprintf("%q is published, and seems to contain %s in %s, such as %q; if that is confidential, %s; otherwise list %q in its expectedChanges",
		column, kind, english.Plural(int(matches.Count), "row", "rows"), matches.Examples[0], remedy, model.ContactEntry(column))
}

// searchedColumns returns the columns that readers get, also as ids, and that can hold contact details.
func (i *inspection) searchedColumns() (columns []string) {
	listed := model.PropertyNames(i.Layer.Properties)
	for _, column := range i.Columns {
		published := len(listed) == 0 || slices.Contains(listed, column.Name) || column.Name == i.Layer.IDColumn
		if published && profile.DetectorFor(column.Name).Searches(column.Type) {
			columns = append(columns, column.Name)
		}
	}
	return columns
}

// profileFile adds only the values that may have contact details, so the profiles are good for nothing else.
func (e *Editor) profileFile(
	ctx context.Context, source model.DataSource, found *inspection, columns []string, profiles []profile.Column,
) error {
	x, err := e.indexes.Open(ctx, found.specFor(source))
	if err != nil {
		return err
	}
	defer x.Close()
	x.ScanColumns(columns, func(column int, value []byte) bool {
		if !profile.MayHaveContactDetails(value) {
			return true
		}
		profiles[column].AddJSON(value)
		return ctx.Err() == nil
	})
	return ctx.Err()
}

func (e *Editor) profileTable(
	ctx context.Context, source model.DataSource, found *inspection, columns []string, profiles []profile.Column,
) error {
	table, err := e.bind(ctx, source, found.Layer)
	if err != nil {
		return err
	}
	return table.ScanText(ctx, columns, func(values []string) {
		for i, value := range values {
			profiles[i].AddText(value)
		}
	})
}
