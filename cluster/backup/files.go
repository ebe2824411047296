package backup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	extension = ".snap"
	lockFile  = ".honua-backup.lock"
	// timeLayout sorts like the times, and is allowed in file names on every system.
	timeLayout = "20060102T150405.000Z"
)

// backupFile is one backup in the directory.
type backupFile struct {
	path string
	at   time.Time
	size int64
}

// fileName is honua_<cluster>_<time>_<node>_<index>.snap.
func fileName(cluster, node string, at time.Time, index uint64) string {
	return fmt.Sprintf("%s%s_%s_%d%s", prefix(cluster), at.UTC().Format(timeLayout), node, index, extension)
}

func prefix(cluster string) string { return "honua_" + cluster + "_" }

// list returns the backups of a cluster, the newest first. It ignores other
// files, so that they are never deleted.
func list(directory, cluster string) ([]backupFile, error) {
	entries, err := os.ReadDir(directory)
	if err != nil {
		return nil, err
	}
	var found []backupFile
	for _, e := range entries {
		rest, ours := strings.CutPrefix(e.Name(), prefix(cluster))
		stamp, _, _ := strings.Cut(rest, "_")
		at, err := time.Parse(timeLayout, stamp)
		if !ours || err != nil || filepath.Ext(rest) != extension || !e.Type().IsRegular() {
			continue
		}
		info, err := e.Info()
		if errors.Is(err, fs.ErrNotExist) { // a job may move backups elsewhere
			continue
		}
		if err != nil {
			return nil, err
		}
		found = append(found, backupFile{path: filepath.Join(directory, e.Name()), at: at, size: info.Size()})
	}
	slices.SortFunc(found, func(a, b backupFile) int {
		return cmp.Or(b.at.Compare(a.at), cmp.Compare(b.path, a.path))
	})
	return found, nil
}

// byRecency moves the backups whose time is in the future to the end of a list, because they were made before the clock
// was set back. Retention deletes from the end.
func byRecency(backups []backupFile, now time.Time) []backupFile {
	future := 0
	for future < len(backups) && clock.InFuture(backups[future].at, now) {
		future++
	}
	return slices.Concat(backups[future:], backups[:future])
}

// removeLeftovers removes what killed processes have written of the backups whose names have a prefix. Nobody else may be
// writing one.
func removeLeftovers(directory, prefix string) error {
	entries, err := os.ReadDir(directory)
	if err != nil {
		return err
	}
	var errs []error
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "."+prefix) && strings.HasSuffix(e.Name(), ".new") {
			errs = append(errs, os.Remove(filepath.Join(directory, e.Name())))
		}
	}
	return errors.Join(errs...)
}
