package support

import (
	"errors"
	"io/fs"
	"path/filepath"
	"time"
)

// Entry describes a file or folder, without its content.
type Entry struct {
	Path     string `json:"path"`
	Mode     string `json:"mode"`
	Size     int64  `json:"size"`
	Modified string `json:"modified"`
}

// maxEntries is the largest number of entries in a listing.
const maxEntries = 2000

var errFull = errors.New("full")

// list describes a folder and everything below it. It does not follow links. It
// leaves out what it cannot read, and returns the first such error.
func list(root string) (entries []Entry, complaint error) {
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			if complaint == nil {
				complaint = err
			}
			return nil
		}
		info, err := d.Info()
		if err != nil {
			return nil //nolint:nilerr // it vanished meanwhile
		}
		if len(entries) == maxEntries {
			return errFull
		}
		entries = append(entries, Entry{
			Path: path, Mode: info.Mode().String(), Size: info.Size(), Modified: info.ModTime().UTC().Format(time.RFC3339),
		})
		return nil
	})
	if errors.Is(err, errFull) {
		return entries, errors.Join(complaint, errors.New("there is more than is listed"))
	}
	return entries, errors.Join(complaint, err)
}
