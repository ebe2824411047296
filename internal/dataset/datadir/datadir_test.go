package datadir

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
)

var fixedTime = time.Unix(1_700_000_000, 0)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeFile(t *testing.T, path, content string, modified time.Time) {
	t.Helper()
	must(t, os.WriteFile(path, []byte(content), 0o600))
	must(t, os.Chtimes(path, modified, modified))
}

func TestStampsNoticeEachKindOfChange(t *testing.T) {
	for name, test := range map[string]struct {
		content           string
		modified          time.Time
		renamed           bool
		matches, sameFile bool
	}{
		"unchanged":                            {content: "old", modified: fixedTime, matches: true, sameFile: true},
		"longer":                               {content: "longer", modified: fixedTime, sameFile: true},
		"newer":                                {content: "new", modified: fixedTime.Add(time.Second), sameFile: true},
		"replaced with the same size and time": {content: "new", modified: fixedTime, renamed: true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, "towns")
			writeFile(t, path, "old", fixedTime)
			before, err := Stat(dir, "towns")
			must(t, err)
			if test.renamed {
				writeFile(t, path+".new", test.content, test.modified)
				must(t, os.Rename(path+".new", path))
			} else {
				writeFile(t, path, test.content, test.modified)
			}
			after, err := Stat(dir, "towns")
			must(t, err)
			if after.Matches(before) != test.matches || after.SameFile(before) != test.sameFile {
				t.Errorf("Matches = %t, SameFile = %t", after.Matches(before), after.SameFile(before))
			}
			if after.Matches(Stamp{}) || (Stamp{}).Matches(after) {
				t.Error("the zero stamp matches a file")
			}
		})
	}
}

func TestStatAcceptsOnlyRegularFilesInTheDirectory(t *testing.T) {
	dir := t.TempDir()
	outside := filepath.Join(t.TempDir(), "secret")
	writeFile(t, outside, "secret", fixedTime)
	must(t, os.Symlink(outside, filepath.Join(dir, "link")))
	must(t, os.Mkdir(filepath.Join(dir, "folder"), 0o700))
	for _, path := range []string{"link", "folder", "missing"} {
		if _, err := Stat(dir, path); !errors.Is(err, geo.ErrUnavailable) {
			t.Errorf("%s: %v", path, err)
		}
	}
}

// Messages name a file by its path in the data directory, and do not reveal where that directory is.
func TestFileErrorNamesOnlyTheRelativePath(t *testing.T) {
	const absolute = "/srv/honua/data/towns.gpkg"
	for cause, want := range map[error]string{
		&fs.PathError{Op: "open", Path: absolute, Err: fs.ErrPermission}: "permission denied",
		&fs.PathError{Op: "open", Path: absolute, Err: fs.ErrNotExist}:   "it does not exist",
		io.EOF:                       "it shrank while it was read",
		io.ErrUnexpectedEOF:          "it shrank while it was read",
		errors.New("not a database"): "not a database",
	} {
		err := FileError("towns.gpkg", cause)
		if !errors.Is(err, geo.ErrUnavailable) || err.Error() != `data source unavailable: file "towns.gpkg": `+want {
			t.Errorf("%v became %q, want the reason %q", cause, err, want)
		}
	}
}

func TestCheckPath(t *testing.T) {
	for path, valid := range map[string]bool{"a/b.gpkg": true, ".": false, "../a": false, "/a": false, "a\x00": false} {
		if err := CheckPath(path); (err == nil) != valid {
			t.Errorf("%q: %v", path, err)
		}
	}
}
