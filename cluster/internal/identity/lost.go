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

// lostLogMarker is the name of the file that records the loss of the Raft log. The file remains when the data directory
// gets a new id (incarnation) after the loss. The marker is not a field of Directory, because earlier releases treat an
// unknown field in the stored Directory as corruption.
const lostLogMarker = "lost-log"

// MarkLogLost writes the lost-log marker into the given directory. `incarnation` is the id that the data directory had
// when it lost its Raft log.
func MarkLogLost(directory, incarnation string) error {
	if err := durable.WriteFile(filepath.Join(directory, lostLogMarker), []byte(incarnation)); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	return nil
}

// LogLost reports whether the given directory has the lost-log marker, and which incarnation the marker names. An
// unreadable marker counts as present.
func LogLost(directory string) (incarnation string, lost bool) {
	content, err := os.ReadFile(filepath.Join(directory, lostLogMarker))
	return string(content), !errors.Is(err, fs.ErrNotExist)
}

// ClearLogLost removes the lost-log marker. It is called once the node belongs to a cluster again.
func ClearLogLost(directory string) error {
	return durable.RemoveIfPresent(filepath.Join(directory, lostLogMarker))
}
