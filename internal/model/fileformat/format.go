// Package fileformat describes the formats of the data files in a repository: their extensions, sidecar files and
// options. The formats are listed only here: the configuration parser, the access checks, the importer and the CLI all
// use this package.
//
// Files are classified by name only, and extensions are case-insensitive. A parameter named dialect is a model.Dialect
// (the version of the rules for reading a repository), passed as a plain int.
package fileformat

import (
	"iter"
	"path"
	"slices"
	"strings"
)

// Format is one file format. The zero value has no extensions, sidecars or options. Callers must not modify the slices.
type Format struct {
	// Name is the type of its data sources, and Noun is how messages refer to one file.
	Name, Noun string
	// Since is the first dialect that reads the format from the repository.
	Since int
	// Extensions are those of a main file, the usual one first.
	Extensions []string
	// Archives are the extensions of files that contain main files together with their sidecars.
	Archives []string
	// Sidecars are in the order in which a data source lists them after their main file.
	Sidecars []Sidecar
	// Options are the keys of a data source that say how its files are read.
	Options []string
	// HasTables means that a layer's table selects one of several datasets in a file.
	HasTables bool
	// HasOwnIDs means that features can have ids other than their row numbers.
	HasOwnIDs bool
	// HasJSONValues means that a column can have the type json.
	HasJSONValues bool
	// InDataDirectory means that a driver also serves the format from a node's data directory, by a connection string.
	InDataDirectory bool
}

// All yields every format.
func All() iter.Seq[Format] { return slices.Values(formats) }

// ByName returns the format for a type of data source. Databases have none.
func ByName(name string) (Format, bool) {
	return find(func(f Format) bool { return f.Name == name })
}

// ByPath returns the format of a main file or an archive. For .json that is GeoJSON.
func ByPath(name string) (Format, bool) {
	return find(func(f Format) bool { return f.IsMain(name) || f.isArchive(name) })
}

func find(matches func(Format) bool) (Format, bool) {
	i := slices.IndexFunc(formats, matches)
	if i < 0 {
		return Format{}, false
	}
	return formats[i], true
}

// WithOption returns the names of the formats that have an option.
func WithOption(option string) (names []string) {
	for _, f := range formats {
		if slices.Contains(f.Options, option) {
			names = append(names, f.Name)
		}
	}
	return names
}

// IsMain reports whether a file has the extension of a main file.
func (f Format) IsMain(name string) bool { return slices.Contains(f.Extensions, Extension(name)) }

func (f Format) isArchive(name string) bool { return slices.Contains(f.Archives, Extension(name)) }

// Extension returns the extension of a path in lower case, with its dot.
func Extension(name string) string { return strings.ToLower(path.Ext(name)) }

func stem(name string) string { return strings.TrimSuffix(name, path.Ext(name)) }
