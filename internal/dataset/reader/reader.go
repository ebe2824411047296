// Package reader defines how the reader of a file format hands its features to the importer. The readers are in the
// folders below.
//
// A reader only decodes. The importer converts positions to WGS 84, repairs rings, joins files and builds the index, so
// that all formats get the same treatment.
package reader

import (
	"context"
	"errors"
	"io"

	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// Func reads one file. It calls Begin once, and then Add for each feature, in the order of the file. It may read the file
// several times, but never holds it whole in memory.
//
// Its error says why the file cannot be served: the line, and the option that helps. The importer adds the file's path.
// An error of the sink is returned unchanged or wrapped.
type Func func(ctx context.Context, in Input, out Sink) error

// ErrNoGeometry is the error of a Func for a table that may be sound, but seems to be no geodata.
var ErrNoGeometry = errors.New("no columns with coordinates or geometries are recognized")

// NoGeometryError matches ErrNoGeometry, and has a message of its own.
type NoGeometryError string

func (e NoGeometryError) Error() string { return string(e) }

// Is implements errors.Is.
func (NoGeometryError) Is(target error) bool { return target == ErrNoGeometry }

// File is an open file.
type File struct {
	io.ReaderAt

	Size int64
	// Path is the file's name for people: its path in the repository.
	Path string
	// DiskPath is where it is on this machine, for libraries that open files themselves. Messages never show it.
	DiskPath string
}

// Stream returns a reader that begins at the start of the file.
func (f File) Stream() *io.SectionReader { return io.NewSectionReader(f, 0, f.Size) }

// Table is one of the datasets in a file: a table of a GeoPackage, a member of an archive, or a list of JSON records.
type Table struct {
	Name string
	// Unreadable says why no reader reads it, or is empty.
	Unreadable string
	// Checksum is equal for equal content. It is empty if the file has none.
	Checksum string
}

// Input is a file and the way to read it.
type Input struct {
	File
	Options

	// Sidecars are the files beside this one that belong to it, by their ending in lower case, such as ".dbf" or ".csvt".
	Sidecars map[string]File
	// Remainder collects the parts of the file that belong to no feature, such as notes above a CSV header. It is set
	// only when a review compares two versions of the file.
	Remainder *remainder.Set
}

// Options are what the configuration says about a file. The reader detects each option that is not set.
type Options struct {
	// Dialect fixes the rules of detection, so that every build reads a version in the same way.
	Dialect model.Dialect

	X, Y, WKT, Delimiter, Encoding string // of the data source
	Table, GeometryColumn          string // of the layer
	// SRID is the layer's srid. The importer uses it if the Schema names no system.
	SRID int
	// Types are the types that the layer lists, by column. They win over detected ones, if the values fit.
	Types map[string]string
	// Epochs describes the date columns that need a conversion, such as Unix timestamps, keyed by column name. File parsers leave these values as
	// they are, and index.Writer converts them to dates.
	Epochs map[string]Epoch `json:",omitempty"`
	// Records is the path of the records in a JSON file.
	Records string `json:",omitempty"`
	// HiddenRows is that of model.FileOptions.
	HiddenRows string `json:",omitempty"`
	// Range is that of model.FileOptions.
	Range string `json:",omitempty"`
	// Spellings are the columns that the layer lists in another form than NFC; see ColumnName.
	Spellings []string `json:",omitempty"`
	// ForReview accepts what can be compared, although it could not be served: a table without geometries, and one with
	// several that are equally likely, of which the first is read.
	ForReview bool `json:",omitempty"`
}

// Epoch describes how a column of dates is written.
type Epoch struct {
	// Unit is model.EpochSeconds or model.EpochMilliseconds. Type is the type after the conversion: date or datetime.
	// Without a Unit, the column holds formatted dates, which are converted to RFC 3339.
	Unit, Type string
	// Format and TimeZone are those of model.Property.
	Format, TimeZone string `json:",omitempty"`
}

// StrictImport reports whether the rules of dialects.StrictImport apply. They refuse, or read differently, some files that earlier
// dialects misread.
func (o Options) StrictImport() bool { return o.Dialect >= dialects.StrictImport }

// DeclaredText reports whether the rules of dialects.DeclaredText apply, by which no encoding is guessed.
func (o Options) DeclaredText() bool { return o.Dialect >= dialects.DeclaredText }

// StatedAxes reports whether a file is refused if it leaves its axes open. A review publishes nothing, so it may assume them.
func (o Options) StatedAxes() bool { return o.Dialect >= dialects.StatedAxes && !o.ForReview }

// StatedCRS reports whether a file is refused if neither it nor the layer names a CRS. A review may assume WGS 84.
func (o Options) StatedCRS() bool { return o.Dialect >= dialects.StatedCRS && !o.ForReview }

// DropAssumedZone takes JSON that ends with the value of `text` as a property of some type. If that is a time to which the
// conversion has added UTC, it removes the zone again, from dialects.ExplicitTimes on.
func (o Options) DropAssumedZone(out []byte, kind string, text []byte) []byte {
	if kind != "datetime" || o.Dialect < dialects.ExplicitTimes || instant.HasZone(text) {
		return out
	}
	return instant.ReplaceAssumedUTC(out, nil)
}

// Sink takes what a reader finds.
type Sink interface {
	// Begin describes the features that follow.
	Begin(Schema) error
	// Add takes the next feature, and keeps none of its memory. It fails when the context of the import has ended.
	Add(*Feature) error
	// Warn reports something about the whole file.
	Warn(Warning)
	// Incomplete reports that the file says that it lacks features.
	Incomplete()
	// Skip reports a line that is left out, although it may be a damaged row.
	Skip(line int)
}

// CodeColumnLeftOut is the code of the Warning about a column whose values are not read.
const CodeColumnLeftOut = "column_left_out"

// Warning is something about a whole file that deserves a look.
type Warning struct {
	// Code identifies the kind of warning. Indexes store it, so it outlives a release.
	Code string
	// Column is the column that the warning is about, if there is one.
	Column string
	// Count is the number of rows that it is about, if it counts them.
	Count int
	// Message holds no value of a feature, because plans store it.
	Message string
}

// Schema describes the features of a file.
type Schema struct {
	// Columns lists the properties in order, with types from model.PropertyTypes. The list may be incomplete: the
	// importer infers missing types and missing columns from the features' values.
	Columns []model.Property
	// System is the reference system that the file names. If it is zero, Options.SRID counts, or else WGS 84.
	System System
	// Detected has the options that the reader found out, by their names in the configuration, such as "delimiter".
	Detected map[string]string
	// Hidden names the Columns that the file hides from people who open it.
	Hidden []string
	// SkippedRows counts the rows that the file hides, and that model.HiddenRowsSkip leaves out.
	SkippedRows int
	// CodePage is the encoding of the file's text, if it is no form of Unicode.
	CodePage string
	// GDALArguments are Source.Arguments for the file.
	GDALArguments []string
	// Traits is nil unless the file is a capture of version 2.
	Traits *Traits
}

// Traits are what an index has to know of a database table, beside its rows, to give the same answers. Indexes store them.
type Traits struct {
	// StorageSRID is the CRS of Feature.StorageWKB, or 0 if the features have none.
	StorageSRID int `json:",omitempty"`
	// Padded are the char(n) columns, whose comparisons ignore trailing spaces.
	Padded []string `json:",omitempty"`
	// UUIDs means that the ids are UUIDs, and so are case-insensitive.
	UUIDs bool `json:",omitempty"`
}

// System is a reference system. The importer tries the code first, and then the definition.
type System struct {
	EPSG       int
	Definition string // well-known text
	Name       string // for messages
}

// Feature is one feature. Its JSON is valid, in UTF-8, and has no space between tokens.
type Feature struct {
	// ID is a JSON string or number. It is empty if the format gives the feature no id.
	ID []byte
	// Properties is a JSON object, or empty.
	Properties []byte
	// WKB or GeoJSON is the geometry in the system of the file, with the easting first. Both are empty if there is none.
	// A geometry that is malformed costs a warning, and the feature is served without it.
	WKB, GeoJSON []byte
	// StorageWKB is the same geometry as the table stores it, in Traits.StorageSRID. It is never converted.
	StorageWKB []byte
	// Line is the line of a text file on which the feature begins, for messages; 0 if lines mean nothing.
	Line int
	// Flaws say which parts the reader left out, and why. They hold no value of the feature.
	Flaws []string
	// Defects are those that the reader found.
	Defects Defect
	// Leftovers are the values of this feature that the file's parser left out. They are ignored unless Input.Remainder is set.
	Leftovers []remainder.Leftover
}

// Defect is a kind of damage that does not keep a feature from being served, or a set of them. Indexes store the values.
type Defect uint8

// The kinds of Defect.
const (
	UnreadablePosition Defect = 1 << iota // an empty position is no defect
	ShortRow                              // fewer cells than the header
	LongRow                               // more cells than the header
)
