package identity

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// lostLogMarker is the name of the file that records the loss of the Raft log. The file stays when the data directory
// gets a new incarnation (identity). The loss is not recorded in the incarnation's own file, because earlier releases
// treat an unknown field there as corruption.
const lostLogMarker = "lost-log"

// MarkLogLost records that the given incarnation once had a Raft log and has lost it.
func MarkLogLost(directory, incarnation string) error {
	if err := durable.WriteFile(filepath.Join(directory, lostLogMarker), []byte(incarnation)); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	return nil
}

// LogLost reports whether directory has the lost-log marker, and which incarnation the marker names. An unreadable
// marker counts as present.
func LogLost(directory string) (incarnation string, lost bool) {
	content, err := os.ReadFile(filepath.Join(directory, lostLogMarker))
	return string(content), !errors.Is(err, fs.ErrNotExist)
}

// ClearLogLost removes the lost-log marker. It is called once the node belongs to a cluster again.
func ClearLogLost(directory string) error {
	err := os.Remove(filepath.Join(directory, lostLogMarker))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return durable.SyncDirectory(directory)
}
