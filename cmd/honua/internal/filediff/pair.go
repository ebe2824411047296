// Package filediff implements `honua diff`: it finds the versions of data files, compares them as a plan would, and writes
// the results.
package filediff

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// Selection is the files to compare.
type Selection struct {
	// From and To name the two sides for people.
	From, To string
	// Uncommitted means that the comparison leaves out changes of the working tree.
	Uncommitted bool
	// Warning is that of the Range.
	Warning string

	pairs []pair
	// In a repository, objects reads its files, and unchanged lists those that have the folder and extension of one.
	objects   *objectReader
	unchanged func(name string) []version
}

// Close ends the processes that read the repository.
func (s *Selection) Close() {
	if s.objects != nil {
		s.objects.close()
	}
}

// pair is two versions of a file.
type pair struct {
	old, next version
	// named means that the user asked for this very file, so that it is an error if it cannot be compared.
	named bool
	// skip is why the file is not compared, if that is known without reading it.
	skip string
}

func (p pair) name() string { return cmp.Or(p.next.name(), p.old.name()) }

// version is a main file followed by its sidecars. It is empty if the file does not exist on that side.
type version []part

func (v version) name() string {
	if len(v) == 0 {
		return ""
	}
	return v[0].name
}

// part is one file.
type part struct {
	// name is its path for people, with slashes.
	name string
	// diskPath is set if it can be read in place. Otherwise copyTo writes its content.
	diskPath string
	copyTo   func(context.Context, io.Writer) error
	// filtered means that Git passes it through a filter, such as that of Git LFS.
	filtered bool
	// smudge writes the content for a pointer of Git LFS. It is nil for a file on disk.
	smudge func(ctx context.Context, w io.Writer, name string, pointer []byte) error
}

// finder looks up a file on one side of a comparison.
type finder func(name string) (part, bool)

// onDisk finds regular files. resolve turns a name into a path.
func onDisk(resolve func(string) string, stat func(string) (fs.FileInfo, error)) finder {
	return func(name string) (part, bool) {
		info, err := stat(resolve(name))
		exists := errors.Is(err, fs.ErrPermission) || (err == nil && info.Mode().IsRegular())
		return part{name: name, diskPath: resolve(name)}, exists
	}
}

// version returns a main file with its sidecars.
func (find finder) version(name string) version {
	main, found := find(name)
	if !found {
		return nil
	}
	v := version{main}
	kind, _ := fileformat.ByPath(name)
	for _, candidate := range kind.SidecarPaths(dialects.Newest, name) {
		// A case-insensitive file system has the sidecar in every spelling.
		if sidecar, found := find(candidate); found && !strings.EqualFold(candidate, v[len(v)-1].name) {
			v = append(v, sidecar)
		}
	}
	return v
}

// mainOf returns the name of the main file that a sidecar belongs to, and any other name as it is.
func mainOf(name string, sides ...finder) string {
	_, owner := fileformat.SidecarByPath(name)
	if owner.Name == "" {
		return name
	}
	stem := strings.TrimSuffix(name, path.Ext(name))
	for _, extension := range owner.Extensions {
		for _, candidate := range []string{stem + extension, stem + strings.ToUpper(extension)} {
			for _, find := range sides {
				if _, found := find(candidate); found {
					return candidate
				}
			}
		}
	}
	return stem + owner.Extensions[0]
}
