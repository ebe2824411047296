package filediff

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// TwoFiles selects an old and a new file, either of which may be the null device. env tells whether `git difftool` is
// the caller, which passes every changed file, one at a time.
func TwoFiles(old, next string, env func(string) string) (*Selection, error) {
	fromDifftool := env("GIT_DIFF_PATH_TOTAL") != ""
	before, beforeErr := versionAt(old)
	after, afterErr := versionAt(next)
	if err := cmp.Or(beforeErr, afterErr); err != nil {
		return nil, err
	}
	p := pair{old: before, next: after, named: !fromDifftool}
	if name := env("BASE"); fromDifftool && name != "" { // the arguments are temporary files
		// Git passes no sidecars, so one beside the file in the working tree would apply to that side alone.
		p.old = before.alone(name)
		p.next = after.alone(name)
	}
	if p.old.isLonePart() || p.next.isLonePart() {
		p.skip = "it is only one part of a Shapefile; to compare all parts, run `honua diff --from HEAD " +
			reader.ShellPath(mainOf(p.name())) + "`, or name other revisions with --from and --to"
	}
	return &Selection{From: cmp.Or(p.old.name(), old), To: cmp.Or(p.next.name(), next), pairs: []pair{p}}, nil
}

func versionAt(argument string) (version, error) {
	if argument == "/dev/null" || strings.EqualFold(argument, os.DevNull) {
		return nil, nil
	}
	name := filepath.ToSlash(argument)
	info, err := os.Stat(argument)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("there is no file %q; to compare revisions, use --from and --to", name)
	case err != nil:
		return nil, err
	case info.IsDir():
		return nil, fmt.Errorf("%q is a folder, but two arguments are the old and the new file; to limit the paths, add --from", name)
	case !info.Mode().IsRegular(): // a pipe, as from <(git show …)
		return version{{name: name, copyTo: func(_ context.Context, w io.Writer) error {
			_, err := compare.File(argument).WriteTo(w)
			return err
		}}}, nil
	}
	find := onDisk(filepath.FromSlash, os.Stat)
	if whole := find.version(mainOf(name, find)); whole != nil {
		return whole, nil
	}
	return find.version(name), nil
}

// alone returns the main file under another name.
func (v version) alone(name string) version {
	if len(v) == 0 {
		return nil
	}
	main := v[0]
	main.name = name
	return version{main}
}

func (v version) isLonePart() bool {
	kind, _ := fileformat.ByPath(mainOf(v.name()))
	return len(v) == 1 && kind.HasParts() && kind.IsMain(mainOf(v.name()))
}
