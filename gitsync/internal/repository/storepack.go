package repository

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/gitsync/internal/failure"
)

// PackLimits bound what a pack may cost, in bytes.
type PackLimits struct {
	// Memory is for indexing, Disk for the pack as it arrives, and Unpacked for all its objects.
	Memory, Disk, Unpacked int64
	Progress               Progress
}

// ErrFull means that a pack is larger than PackLimits.Disk.
var ErrFull = fmt.Errorf("%w: the mirror would be larger than GitOps.Limits.MaxMirrorBytes", failure.ErrTransferSize)

// StorePack receives a pack and indexes it at the same time. Readers see the pack only after it is complete and its
// checksum is correct.
func StorePack(ctx context.Context, path string, stream io.Reader, limits PackLimits) error {
	watched := &watchedReader{from: stream, left: math.MaxInt64} // tells the errors of the server from those of the disk
	err := writePack(ctx, filepath.Join(path, "objects", "pack"), watched, limits)
	_, isSystem := errors.AsType[*os.PathError](err)
	switch {
	case watched.err != nil:
		return watched.err
	case err == nil || ctx.Err() != nil || failure.Known(err):
		return err
	case isSystem:
		return fmt.Errorf("%w: %w", failure.ErrStorage, err)
	}
	return fmt.Errorf("%w: pack: %w", failure.ErrGarbage, err)
}

// writePack puts a pack and its index into a folder. The index comes last: a pack without one is not looked at.
func writePack(ctx context.Context, folder string, stream io.Reader, limits PackLimits) error {
	file, err := os.CreateTemp(folder, "tmp_pack_*")
	if err != nil {
		return err
	}
	defer func() {
		_ = file.Close()
		_ = os.Remove(file.Name()) // after the rename it does not exist any more
	}()
	written := &watchedReader{from: io.TeeReader(stream, file), left: limits.Disk}
	objects, checksum, err := indexPack(ctx, written, file, limits)
	if written.err != nil {
		return written.err
	}
	if err != nil {
		return err
	}
	name := filepath.Join(folder, "pack-"+checksum.String())
	if err := os.Rename(file.Name(), name+".pack"); err != nil {
		return err
	}
	draft, err := os.CreateTemp(folder, "tmp_idx_*")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(draft.Name()) }()
	if err := errors.Join(writeIndex(draft, objects, checksum), draft.Close()); err != nil {
		return err
	}
	return os.Rename(draft.Name(), name+".idx")
}

// watchedReader keeps the reason of a failed read, because the library replaces it with an error of its own.
type watchedReader struct {
	from io.Reader
	// left is the number of bytes that may still arrive.
	left int64
	err  error
}

func (w *watchedReader) Read(p []byte) (int, error) {
	n, err := w.from.Read(p)
	w.left -= int64(n)
	if w.left < 0 {
		n = 0
		err = ErrFull
	}
	if err != nil && !errors.Is(err, io.EOF) {
		w.err = err
	}
	return n, err
}
