package dataset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/gpkg"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/jsonfile"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/shapefile"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/xlsx"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// ErrInvalid says that a file cannot be served on any node. Other errors are troubles of this machine.
var ErrInvalid = errors.New("the file cannot be served")

// ErrKilled means that a signal killed the import, which is no fault of the file.
var ErrKilled = errors.New("the import was killed")

// FileError says why a file was not imported.
type FileError struct {
	Path, Reason string
	// Choices are lines that may follow the Reason. They quote the file, so only local commands show them.
	Choices string
	// Trial is set if options would settle the Reason.
	Trial reader.Trial
	// Invalid makes the error match ErrInvalid.
	Invalid bool
	// killed makes it match ErrKilled.
	killed bool
	// noGeometry makes it match reader.ErrNoGeometry, unless the import ran in a child process.
	noGeometry bool
}

func (e *FileError) Error() string { return e.Path + ": " + e.Reason }

// Is implements errors.Is.
func (e *FileError) Is(target error) bool {
	return (e.Invalid && target == ErrInvalid) || (e.killed && target == ErrKilled) || (e.noGeometry && target == reader.ErrNoGeometry)
}

// readerOf returns the reader for a type of data source, or nil.
func readerOf(sourceType string, workbooks *xlsx.Books) reader.Func {
	switch sourceType {
	case fileformat.GeoJSON:
		return jsonfile.Read
	case fileformat.CSV:
		return csvfile.Read
	case fileformat.Shapefile:
		return shapefile.Read
	case fileformat.GeoPackage:
		return gpkg.Read
	case fileformat.JSON:
		return jsonfile.ReadRecords
	case fileformat.Excel:
		return workbooks.Read
	}
	return nil
}

// job is one import.
type job struct {
	Spec Spec
	// Paths are where the files of the Spec are on this machine.
	Paths []string
	// Memory limits a child process, in bytes.
	Memory int64
	// alone gives it a child of its own.
	alone bool
	// inline runs the import in the calling process, bypassing the scheduler.
	inline bool
	// These are copies of the Config fields with the same names. They are not passed to a child process.
	newRemainder func(Spec) *remainder.Set
	readers      map[string]reader.Func
	verified     bool

	process *processState
}

// processState is what the imports of one process share.
type processState struct {
	workbooks xlsx.Books
	files     verifiedFiles
}

// invalid returns an error about the files as a whole.
func (j *job) invalid(format string, args ...any) error {
	return &FileError{Path: j.Spec.Files[0].Path, Reason: fmt.Sprintf(format, args...), Invalid: true}
}

// destination takes an index while it is made. An error of either method ends the import.
type destination interface {
	io.Writer

	// advance is told that so many more bytes were read.
	advance(bytes int) error
}

// run imports in this process.
func (j *job) run(ctx context.Context, to destination) (err error) {
	defer func() {
		if cause := recover(); cause != nil { // the same commit reaches every node, and must not end them all
			err = j.invalid("its reader failed: %v", cause)
		}
	}()
	read := readerOf(j.Spec.Type, &j.process.workbooks)
	groups := j.Spec.groups()
	if own := j.readers[j.Spec.Type]; own != nil {
		read = own
	}
	var rest *remainder.Set
	if j.newRemainder != nil {
		rest = j.newRemainder(j.Spec)
	}
	to = &lockedDestination{to: to}
	options := index.Options{
		Dialect: j.Spec.Dialect, SRID: j.Spec.SRID, IDColumn: j.Spec.IDColumn, FileColumn: j.Spec.FileColumn, Several: len(groups) > 1,
		Schemaless: j.Spec.Type == fileformat.GeoJSON || j.Spec.Type == fileformat.JSON,
		Remainder:  rest, Epochs: j.Spec.Epochs,
		GeometryDialect: j.Spec.GeometryDialect,
	}
	if options.Schemaless && j.Spec.Dialect >= dialects.NormalizedNames { // the readers of tables name their columns
		options.Names = &j.Spec.Options
	}
	w := index.NewWriter(to, options)
	if j.Spec.View != nil {
		read = func(_ context.Context, in reader.Input, out reader.Sink) error {
			return capturefile.Read(in.Stream(), j.Spec.View, out, w.SetKeyColumn)
		}
	}
	if read == nil {
		return j.invalid("files of the type %s cannot be in the repository", j.Spec.Type)
	}
	if j.Spec.Type == fileformat.JSON && len(groups) > 1 && j.Spec.Dialect >= dialects.SharedDetection {
		read, err = j.surveyRecords(groups, to)
		if err != nil {
			return err
		}
	}
	for _, group := range groups {
		err := j.withInput(group, to, func(in reader.Input) error {
			in.Remainder = rest
			return j.readInput(ctx, read, in, w)
		})
		if err != nil {
			return err
		}
	}
	err = w.Close()
	if _, unusable := errors.AsType[index.UnusableError](err); !unusable {
		return err
	}
	if j.Spec.Type == fileformat.GeoJSON {
		return j.invalid("%v: %v", jsonfile.ErrFormat, err)
	}
	return j.invalid("every feature has a fault: %v", err)
}

// surveyRecords samples all JSON files of a layer, and returns a function that parses any one of them. If the files have
// a structure in common, that function reads them all in the same way: it takes the records from the same JSON path, and
// the geometry from the same keys.
func (j *job) surveyRecords(groups [][]int, to destination) (reader.Func, error) {
	var survey jsonfile.Survey
	for _, group := range groups {
		err := j.withInput(group, to, func(in reader.Input) error {
			survey.Add(in)
			return to.advance(0) // check for cancellation here, because Add ignores all errors
		})
		if err != nil {
			return nil, err
		}
	}
	return survey.Read, nil
}

// withInput opens one data file and its sidecars, and calls `use` with them. `group` has their indexes in j.Spec.Files,
// the main file first. If reading from the disk failed, withInput returns that error instead of the error from `use`.
func (j *job) withInput(group []int, to destination, use func(reader.Input) error) error {
	var opened []*input
	defer func() {
		for _, one := range opened {
			_ = one.file.Close() // it was only read
		}
	}()
	in := reader.Input{Options: j.Spec.Options, Sidecars: map[string]reader.File{}}
	for _, i := range group {
		named := j.Spec.Files[i]
		file, err := os.Open(j.Paths[i])
		if err != nil {
			return unreadable(named.Path, err)
		}
		one := &input{file: file, to: to}
		opened = append(opened, one)
		size := named.Size
		if !j.verified {
			size, err = j.process.files.verify(one, named.SHA256)
		}
		if err != nil {
			return unreadable(named.Path, err)
		}
		if f := (reader.File{ReaderAt: one, Size: size, Path: named.Path, DiskPath: j.Paths[i]}); i == group[0] {
			in.File = f
		} else {
			in.Sidecars[fileformat.Extension(named.Path)] = f
		}
	}
	err := use(in)
	for _, one := range opened {
		if one.err != nil {
			return unreadable(in.Path, one.err)
		}
	}
	return err
}

// readInput adds the features of a file to an index.
func (j *job) readInput(ctx context.Context, read reader.Func, in reader.Input, w *index.Writer) error {
	w.File(in.Path)
	sink := &pipeline{sink: w}
	defer sink.adder.Wait() // also if the reader panics
	err := read(ctx, in, sink)
	err = cmp.Or(sink.flush(), err)
	if err != nil {
		reason := err.Error()
		if j.Spec.Dialect >= dialects.FileFormats { // the advice names types that other files cannot have
			reason = cmp.Or(reader.Advice(in.File, j.Spec.Type), reason)
		}
		failure := &FileError{Path: in.Path, Reason: reason, Invalid: true, noGeometry: errors.Is(err, reader.ErrNoGeometry)}
		if reason == err.Error() {
			failure.Choices = reader.EncodingChoices(err)
			failure.Trial = reader.TrialOf(err)
		}
		return failure
	}
	return nil
}

// unreadable returns an error of this machine's disk. The name that the file has there tells nobody anything.
func unreadable(path string, err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return &FileError{Path: path, Reason: "it does not exist on this node"}
	}
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err
	}
	return &FileError{Path: path, Reason: err.Error()}
}

// input is a file that reports progress. It remembers errors, so that they are not taken for faults of its content.
type input struct {
	file *os.File
	to   destination
	err  error
}

func (in *input) ReadAt(p []byte, offset int64) (int, error) {
	n, err := in.file.ReadAt(p, offset)
	if err != nil && !errors.Is(err, io.EOF) && offset >= 0 {
		in.err = err
	}
	if stop := in.to.advance(n); stop != nil {
		return 0, stop
	}
	return n, err
}
