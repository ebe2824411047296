package ogc

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/serving/edition/filecache"
	"github.com/honua-io/honua-gitops/internal/serving/export"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// maxRestarts is how many times a file is rewritten from the start after geo.ErrRestart. That error occurs, for example,
// when the database connection breaks in the middle of the read.
const maxRestarts = 2

var (
	// errDownloadTime is returned when making a file takes longer than Config.DownloadTime.
	errDownloadTime = errors.New("the file took too long")
	// errWriting is returned when the features can be read, but not written into a file. Repeating the request does not help.
	errWriting = errors.New("the file cannot be written")
)

// fileJob describes the format and the content of a file to write: either a download for one request, or the cached
// GeoPackage or GeoParquet file of an edition.
type fileJob struct {
	format  *downloadFormat
	content export.Layer
	// `read` calls `emit` for each feature. All features come from one consistent snapshot of the layer.
	read func(ctx context.Context, emit func(feature []byte) error) error
	// spreadsheet means that a CSV file begins with a byte order mark.
	spreadsheet bool
	// compressed means that the file is sent with the content coding gzip.
	compressed bool
}

// newFileJob returns the job that writes the features selected by q. `definition` supplies the file's texts,
// which embeddedTexts must list too.
func newFileJob(ctx context.Context, layer *registry.Layer, definition *model.Layer, chosen *downloadFormat, q geo.Query) (fileJob, error) {
	description, err := layer.Describe(ctx)
	if err != nil {
		return fileJob{}, err
	}
	content := export.Layer{
		Name: definition.ID, Title: titleOf(definition), Description: definition.Description, Terms: definition.Terms,
		Properties:   withTexts(description.Properties, definition),
		GeometryType: definition.GeometryType, SRID: q.CRS.SRID, Updated: lastChange(layer), NarrowExtent: true,
		LocalTimes: definition.ExplicitTimes, SkipGeometry: q.SkipGeometry,
	}
	// A database returns a JSON column with the white space that it has stored.
	content.Compact = !slices.ContainsFunc(content.Properties, func(p model.Property) bool { return p.Type == "json" })
	if index, _ := indexed.IndexOf(ctx, layer); index != nil { // the query will report an error
		content.Compact = true // the import has validated the features
		content.LocalTimes = content.LocalTimes || index.HasLocalTimes()
		content.OmitsCrossingBBox = index.OmitsCrossingBBox()
		content.NarrowExtent = index.HasNarrowExtent() || !layer.Committed() // the files of an edition keep their bytes
		index.Close()
	}
	if q.Columns != nil {
		isLeftOut := func(p model.Property) bool { return !q.Columns[p.Name] }
		content.Properties = slices.DeleteFunc(content.Properties, isLeftOut)
	}
	for _, p := range content.Properties {
		if p.Name == description.Key && !description.OwnIDs {
			content.Key = p.Name
		}
		if p.Name == definition.IDColumn {
			content.IDs = p.Name
		}
	}
	content.IDsComplete = description.Key != "" && content.IDs != ""
	job := fileJob{format: chosen, content: content}
	job.read = func(ctx context.Context, emit func([]byte) error) error { return layer.ReadSnapshot(ctx, q, emit) }
	return job, nil
}

// withTexts returns a copy of `properties` with the aliases and descriptions that the layer's definition gives them.
func withTexts(properties []model.Property, definition *model.Layer) []model.Property {
	declared := make(map[string]model.Property, len(definition.Properties))
	for _, p := range definition.Properties {
		declared[p.Name] = p
	}
	properties = slices.Clone(properties)
	for i, p := range properties {
		properties[i].Extra = declared[p.Name].Extra
		properties[i].Description = declared[p.Name].Description
	}
	return properties
}

// lastChange returns the last_change time for a GeoPackage. For an edition without an update time, it returns the Unix
// epoch. The writer would otherwise use the current time, so the file's bytes would differ each time it is built.
func lastChange(layer *registry.Layer) time.Time {
	updated := updatedOf(layer)
	if updated.IsZero() && layer.Edition() != "" {
		return time.Unix(0, 0)
	}
	return updated
}

// readByLocation passes the features of an edition to `emit`, sorted spatially so that nearby features follow each other.
func readByLocation(ctx context.Context, layer *registry.Layer, emit func([]byte) error) error {
	index, err := indexed.IndexOf(ctx, layer)
	if err != nil {
		return err
	}
	if index == nil { // a registry without an importer lets other drivers read files of the repository
		return layer.ReadSnapshot(ctx, geo.Query{Limit: geo.NoLimit}, emit)
	}
	defer index.Close()
	return index.Guard(func() error { return index.ReadByLocation(ctx, layer.Definition(), emit) })
}

// writeFile writes the job's file to `path`. It fails if that takes longer than DownloadTime, or if the file would
// exceed DownloadBytes or `room`. `room` is the disk space available for the file, in bytes.
func (h *Handler) writeFile(ctx context.Context, job fileJob, path string, room int64) error {
	ctx, cancel := context.WithTimeoutCause(ctx, h.config.DownloadTime, errDownloadTime)
	defer cancel()
	job.content.MaxBytes = h.config.DownloadBytes
	limit := min(h.config.DownloadBytes, room)
	err := h.writeUntilItFits(ctx, job, path, limit)
	if err == nil {
		return nil
	}
	// SQLite returns the same error for reaching the size limit and for a full disk, so work out which one happened.
	limitedByDisk := limit < h.config.DownloadBytes || h.spool.Available() <= 0
	switch {
	case errors.Is(context.Cause(ctx), errDownloadTime):
		return errDownloadTime
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, export.ErrTooLarge) && limitedByDisk:
		return fmt.Errorf("%w: the disk has no room for a file of %d MiB", filecache.ErrNoRoom, limit>>20)
	}
	return err
}

// writeUntilItFits writes the job's file to `path`. It starts over if a value does not fit the type that was chosen for
// its column, or if the data source loses its database snapshot in the middle of the read.
func (h *Handler) writeUntilItFits(ctx context.Context, job fileJob, path string, limit int64) error {
	for restarts := 0; ; {
		err := h.writeOnce(ctx, job, path, limit)
		misfit, misfits := errors.AsType[*export.Misfit](err)
		switch {
		case misfits: // at most twice for each property, and three times for the geometry
			job.content = job.content.Adapted(misfit)
		case errors.Is(err, geo.ErrRestart) && restarts < maxRestarts:
			restarts++
		default:
			return err
		}
		if err := os.Remove(path); err != nil {
			return err
		}
	}
}

func (h *Handler) writeOnce(ctx context.Context, job fileJob, path string, limit int64) (err error) {
	if job.format.newFile != nil {
		writer, err := job.format.newFile(ctx, path, job, limit)
		if err != nil {
			return fmt.Errorf("%w: %w", errWriting, err)
		}
		return job.fill(ctx, writer)
	}

	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	target := io.Writer(file)
	if job.compressed {
		zipper := h.newZipper(file)
		defer h.zippers.Put(zipper)
		defer func() { err = errors.Join(err, zipper.Close()) }()
		target = zipper
	}
	out := bufio.NewWriterSize(&limited{target, limit}, 64<<10) // Flush reports the first write error
	writer, err := job.format.newStream(out, job)
	if err != nil {
		return err
	}
	return errors.Join(job.fill(ctx, writer), out.Flush())
}

// fill writes all features, and closes the writer.
func (job fileJob) fill(ctx context.Context, writer export.Writer) error {
	var writeErr error
	readErr := job.read(ctx, func(feature []byte) error {
		writeErr = writer.Add(ctx, feature)
		return writeErr
	})
	closeErr := finishFile(ctx, writer)
	if readErr != nil && writeErr == nil {
		return readErr
	}
	if err := errors.Join(writeErr, closeErr); err != nil {
		return fmt.Errorf("%w: %w", errWriting, err)
	}
	return nil
}

// finishFile closes a writer, which may build a spatial index. The download of a live table needs a slot for that (I33).
func finishFile(ctx context.Context, writer export.Writer) error {
	err := admission.Compute(ctx, func() error { return writer.Close(ctx) })
	if errors.Is(err, admission.ErrBusy) {
		aborted, abort := context.WithCancel(ctx)
		abort()
		_ = writer.Close(aborted) // only frees its resources
	}
	return err
}

// limited is a writer with a size limit. `left` is the number of bytes that it still accepts; a longer write fails.
type limited struct {
	out  io.Writer
	left int64
}

func (l *limited) Write(part []byte) (int, error) {
	l.left -= int64(len(part))
	if l.left < 0 {
		return 0, export.ErrTooLarge
	}
	return l.out.Write(part)
}
