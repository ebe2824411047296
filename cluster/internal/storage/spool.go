package storage

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// spoolPrefix begins the name of a snapshot that is being received.
const spoolPrefix = "incoming-snapshot-"

// Spool copies an incoming snapshot into a temporary file, from which Raft can then read it without waiting for the
// network. Closing the result deletes the file. A failed write ends the node, as any other does.
func (d *Disk) Spool(content io.Reader, size int64) (io.ReadCloser, error) {
	spool := &spoolFile{failStop: d.checked.failStop}
	err := spool.failStop.write(SnapshotFolder, func() (err error) {
		spool.file, err = os.CreateTemp(d.snapshots.directory, spoolPrefix)
		return err
	})
	if err != nil {
		return nil, err
	}
	// Without a name, the file outlives no crash, and so no erasure has to find it (I30). Windows refuses this.
	spool.named = os.Remove(spool.file.Name()) != nil

	_, err = io.CopyN(spool, content, size)
	if err == nil {
		_, err = spool.file.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("receiving a snapshot: %w", err), spool.Close())
	}
	return spool, nil
}

type spoolFile struct {
	file     *os.File
	named    bool
	failStop *failStop
}

// Read reads the received snapshot.
func (s *spoolFile) Read(p []byte) (int, error) { return s.file.Read(p) }

// Write appends a part. It needs no fsync, because Raft makes its own copy.
func (s *spoolFile) Write(p []byte) (n int, err error) {
	err = s.failStop.write(SnapshotFolder, func() (err error) {
		n, err = s.file.Write(p)
		return err
	})
	return n, err
}

// Close deletes the file.
func (s *spoolFile) Close() error {
	err := s.file.Close()
	if s.named {
		err = errors.Join(err, os.Remove(s.file.Name()))
	}
	return err
}

// removeSpools deletes the spool files of a process that died.
func removeSpools(directory string) error {
	entries, err := os.ReadDir(directory)
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), spoolPrefix) {
			err = errors.Join(err, os.Remove(filepath.Join(directory, entry.Name())))
		}
	}
	return err
}
