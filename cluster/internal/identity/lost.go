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

// lostLogMarker outlives the incarnation that lost its log. It is a file of its own, because earlier releases take an
// unknown field of the incarnation for damage.
const lostLogMarker = "lost-log"

// MarkLogLost records that an incarnation has had a log, and has none now.
func MarkLogLost(directory, incarnation string) error {
	if err := durable.WriteFile(filepath.Join(directory, lostLogMarker), []byte(incarnation)); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	return nil
}

// LogLost reports whether a data directory has the mark, and which incarnation it names. A mark that cannot be read counts.
func LogLost(directory string) (incarnation string, lost bool) {
	content, err := os.ReadFile(filepath.Join(directory, lostLogMarker))
	return string(content), !errors.Is(err, fs.ErrNotExist)
}

// ClearLogLost removes the mark, once the node belongs to a cluster again.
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
