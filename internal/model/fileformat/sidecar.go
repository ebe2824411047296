package fileformat

import (
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// Sidecar is a kind of file that belongs to the main file of the same name, and has no features of its own.
type Sidecar struct {
	Extension string
	// Since is the first dialect that knows the sidecar. Earlier ones treat it like any other file.
	Since int
	Role  Role
	// IdentifiesData means that equal content indicates the same data. Most sidecars are often equal for unrelated layers.
	IdentifiesData bool
}

// Role says how a sidecar relates to its main file.
type Role int

const (
	// Part is a component of a format that consists of several files.
	Part Role = iota + 1
	// Auxiliary accompanies a main file that is complete without it. An empty one counts as absent.
	Auxiliary
	// Ignored is left behind by other programs, and is never read.
	Ignored
)

// Sidecar returns the kind of sidecar that a file is in this format, or the zero value.
func (f Format) Sidecar(name string) Sidecar {
	extension := Extension(name)
	for _, s := range f.Sidecars {
		if s.Extension == extension {
			return s
		}
	}
	return Sidecar{}
}

// SidecarByPath returns the kind of sidecar that a file is in any format, and that format, or zero values.
func SidecarByPath(name string) (Sidecar, Format) {
	owner, _ := find(func(f Format) bool { return f.Sidecar(name) != Sidecar{} })
	return owner.Sidecar(name), owner
}

func (s Sidecar) isRead(dialect int) bool {
	return dialect >= s.Since && (s.Role == Part || s.Role == Auxiliary)
}

// HasParts reports whether the format consists of several files.
func (f Format) HasParts() bool {
	return slices.ContainsFunc(f.Sidecars, func(s Sidecar) bool { return s.Role == Part })
}

// SidecarPaths returns the paths at which a dialect looks for the sidecars of a main file.
func (f Format) SidecarPaths(dialect int, main string) (paths []string) {
	if !f.IsMain(main) {
		return nil
	}
	for _, s := range f.Sidecars {
		if s.isRead(dialect) {
			paths = append(paths, s.spellings(main)...)
		}
	}
	return paths
}

// spellings returns the paths that the sidecar can have, such as a.dbf, a.DBF and a.Dbf for a.shp. A sidecar of SQLite
// has only one: the main file's path with a suffix, such as a.GPKG-wal for a.GPKG.
func (s Sidecar) spellings(main string) []string {
	if suffix, appended := strings.CutPrefix(s.Extension, Extension(main)+"-"); appended {
		return []string{main + "-" + suffix}
	}
	upper := strings.ToUpper(s.Extension)
	capitalized := upper[:2] + s.Extension[2:]
	return []string{stem(main) + s.Extension, stem(main) + upper, stem(main) + capitalized}
}

// AcceptsMatch reports whether a data source reads features from a file that its pattern matches.
func (f Format) AcceptsMatch(dialect int, name string) bool {
	if dialect >= dialects.LockFiles && IsLockFile(name) {
		return false
	}
	if f.HasParts() { // programs write many more parts than are read, such as .qix and .sbn
		return f.IsMain(name) || f.isArchive(name)
	}
	sidecar, _ := SidecarByPath(name)
	skipped := sidecar.Role == Auxiliary || sidecar.Role == Ignored
	return !skipped || dialect < sidecar.Since
}

// IsLockFile reports whether a file is named like the one that Excel keeps beside an open workbook.
func IsLockFile(name string) bool {
	return strings.HasPrefix(path.Base(name), "~$") && Extension(name) == ".xlsx"
}

// Group pairs each main file with the sidecars that follow it in paths. A group has indexes into paths, the main file first.
func (f Format) Group(dialect int, paths []string) (groups [][]int) {
	var main string
	for i, name := range paths {
		belongs := f.IsMain(main) && f.Sidecar(name).isRead(dialect) && strings.EqualFold(stem(name), stem(main))
		if !belongs {
			main = name
			groups = append(groups, nil)
		}
		last := len(groups) - 1
		groups[last] = append(groups[last], i)
	}
	return groups
}
