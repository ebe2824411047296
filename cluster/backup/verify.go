package backup

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"

	"golang.org/x/sync/errgroup"

	"github.com/honua-io/honua-gitops/fsm"
)

// Summary describes a backup that has passed its check.
type Summary struct {
	fsm.SnapshotInfo

	// LaterFormat means that this build cannot read it. Only its checksum was checked, so that a nightly job survives an
	// upgrade of the cluster, and only Size and ClusterID are set.
	LaterFormat bool
}

// Incomplete reports whether the backup is known to lack a data file.
func (s Summary) Incomplete() bool { return len(s.MissingData) > 0 }

// Stream passes on the backup that write produces, and checks it on the way. It holds little of it in memory.
func Stream(to io.Writer, write func(io.Writer) error) (Summary, error) {
	var summary Summary
	err := tee(to, write, func(r io.Reader) (err error) {
		summary, err = verify(r)
		if err != nil {
			return fmt.Errorf("the backup failed its check: %w", err)
		}
		return nil
	})
	return summary, err
}

// tee lets read see all that write produces. If one of them fails, so does the other.
func tee(to io.Writer, write func(io.Writer) error, read func(io.Reader) error) error {
	from, copied := io.Pipe()
	var reader errgroup.Group
	reader.Go(func() error {
		err := read(from)
		if err == nil {
			_, err = io.Copy(io.Discard, from)
		}
		from.CloseWithError(err)
		return err
	})
	writeErr := write(io.MultiWriter(copied, to))
	copied.CloseWithError(writeErr)
	readErr := reader.Wait()
	return cmp.Or(writeErr, readErr)
}

func verify(r io.Reader) (summary Summary, err error) {
	header, whole := peekHeader(r)
	if _, err := fsm.ReadSnapshotInfo(bytes.NewReader(header)); !errors.Is(err, fsm.ErrSnapshotFormat) {
		summary.SnapshotInfo, err = fsm.ReadSnapshotInfo(whole)
		return summary, err
	}
	summary.LaterFormat = true
	summary.ClusterID = fsm.SnapshotCluster(bytes.NewReader(header))
	summary.Size, err = fsm.VerifySnapshot(whole)
	return summary, err
}

// peekHeader returns the start of a backup, and a reader of all of it. The start is valid until that is read.
func peekHeader(pipe io.Reader) (header []byte, whole io.Reader) {
	buffered := bufio.NewReaderSize(pipe, headerBytes)
	header, _ = buffered.Peek(headerBytes) // a pipe returns its error again
	return header, buffered
}
