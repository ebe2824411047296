// Package shapefile reads Shapefiles, loose or in a ZIP archive, as the ESRI Shapefile Technical Description of 1998 defines
// them. No count in a file is believed before its bytes have arrived.
package shapefile

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

// Read is the reader.Func for Shapefiles. It keeps heights, and leaves out measures and deleted rows.
func Read(ctx context.Context, in reader.Input, out reader.Sink) error {
	return read(ctx, in, out, openArchive)
}

// archiveOpener returns the directory of a ZIP archive.
type archiveOpener func(reader.File) (*archive, error)

func read(ctx context.Context, in reader.Input, out reader.Sink, open archiveOpener) error {
	schema := reader.Schema{Detected: map[string]string{}}
	parts, err := findParts(in, open)
	if err != nil {
		return err
	}
	source := parts.source(in.Path)
	schema.GDALArguments = source.Arguments
	shapes, err := openShapes(parts, source)
	if err != nil {
		return err
	}
	schema.System, err = findSystem(parts, shapes.bound, in.Options, out.Warn)
	if err != nil {
		return err
	}
	var rows *table
	if _, found := parts[".dbf"]; !found {
		out.Warn(reader.Warning{
			Code:    "no_dbf",
			Message: "there is no .dbf beside the .shp, so the features have no properties",
		})
	} else {
		rows, err = describeTable(ctx, parts, in, &schema, out.Warn)
		if err != nil {
			return err
		}
	}
	if err := out.Begin(schema); err != nil {
		return err
	}
	return emit(ctx, shapes, rows, out, in.Remainder != nil)
}

// emit hands over the features. rows is nil if there is no table.
func emit(ctx context.Context, shapes *shapes, rows *table, out reader.Sink, withLeftovers bool) error {
	var f reader.Feature
	var geometry converter
	for ctx.Err() == nil {
		shape, err := shapes.next()
		ended := errors.Is(err, io.EOF)
		switch {
		case err != nil && !ended:
			return err
		case rows != nil && ended != (rows.number == rows.count):
			return fmt.Errorf("the .dbf has %d rows, but the .shp another number of shapes; commit all files of one export", rows.count)
		case ended:
			return nil
		}
		f = reader.Feature{WKB: f.WKB[:0], Properties: f.Properties[:0]}
		if rows != nil {
			if err := rows.next(); err != nil {
				return err
			}
			if rows.isDeleted() {
				continue
			}
			if err := rows.fill(&f); err != nil {
				return err
			}
		}
		f.WKB, err = geometry.appendWKB(f.WKB, shape)
		if err != nil {
			f.Flaws = append(f.Flaws, err.Error())
			f.Defects = reader.UnreadablePosition
		}
		switch {
		case !withLeftovers:
		case err != nil:
			f.LeaveOutGeometry("geometry", reader.BinaryValue(shape))
		case hasValues(geometry.unread):
			f.LeaveOutGeometry("measures", reader.BinaryValue(geometry.unread))
		}
		if err := out.Add(&f); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// corruptPartError returns the error for a part that cannot be read to its end. It never wraps io.EOF.
func corruptPartError(ending string, err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("the %s is cut off; export it again, and make sure that .gitattributes does not treat it as text", ending)
	}
	return fmt.Errorf("the %s cannot be read: %w", ending, err)
}
