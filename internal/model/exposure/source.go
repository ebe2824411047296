package exposure

import (
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// Source is one file, or one table of a file or database, as its driver resolves it. Restrictions store it as JSON, so
// the names of its fields never change.
type Source struct {
	// Location is the result of RepositoryFile, NodeFile or Database.
	Location string `json:"location,omitempty"`
	// Table is empty if the file has no tables, or if its only table is meant.
	Table string `json:"table,omitempty"`
	// Names are the lower-case names, without a schema, that Table can stand for.
	Names []string `json:"names,omitempty"`
	// Pattern is the path with wildcards that matches the file, or empty.
	Pattern string `json:"pattern,omitempty"`
	// Contents are the hashes of a repository file: one, or for a Shapefile those of its .shp and .dbf. They are left out
	// for a layer that is known to have no features, because unrelated empty files are often identical.
	Contents []string `json:"contents,omitempty"`
}

const (
	inRepository = "repository:"
	onNode       = "node:"
	inDatabase   = "database:"
)

// RepositoryFile returns the location of a file by its path from the root of the configuration.
func RepositoryFile(name string) string { return inRepository + name }

// NodeFile returns the location of a file on the nodes, by its clean path.
func NodeFile(name string) string { return onNode + name }

// Database returns the location of a database, by a digest of its connection.
func Database(digest string) string { return inDatabase + digest }

// identical reports whether both are copies of the same repository file.
func (s *Source) identical(o *Source) bool {
	return len(s.Contents) > 0 && slices.Equal(s.Contents, o.Contents) && s.maySameTable(o)
}

// sameLocation reports whether both name the same table or file, whose data may have been updated.
func (s *Source) sameLocation(o *Source) bool {
	return s.Location != "" && s.Location == o.Location && s.Table == o.Table
}

func (s *Source) samePattern(o *Source) bool {
	return s.Pattern != "" && s.Pattern == o.Pattern && s.Table == o.Table
}

func (s *Source) maySameTable(o *Source) bool {
	return s.Table == "" || o.Table == "" || s.sharesName(o)
}

// maySameFile reports whether both may be the same table of one file or database, or of its copy.
func (s *Source) maySameFile(o *Source) bool {
	return s.maySameTable(o) && (s.maySameLocation(o) || sharesAny(s.Contents, o.Contents))
}

// maySameLocation also matches node files whose directory only the node knows: absolute paths, and placeholders.
func (s *Source) maySameLocation(o *Source) bool {
	if s.Location == o.Location {
		return s.Location != ""
	}
	unresolved := s.unresolved() || o.unresolved()
	return unresolved && s.nodeFileName() != "" && s.nodeFileName() == o.nodeFileName()
}

func (s *Source) unresolved() bool {
	return strings.HasPrefix(s.Location, onNode+"/") || strings.Contains(s.Location, "${")
}

func (s *Source) nodeFileName() string {
	if name, isNodeFile := strings.CutPrefix(s.Location, onNode); isNodeFile {
		return path.Base(name)
	}
	return ""
}

// maySame reports whether both may be the same data. A table name is enough, because many connection strings lead to one
// database, and tables are exported under their names.
func (s *Source) maySame(o *Source) bool { return s.maySameFile(o) || s.sharesName(o) }

// fileKeys returns keys of which two sources share one if they may be the same file.
func (s *Source) fileKeys() []string {
	keys := slices.Clone(s.Contents)
	switch {
	case s.nodeFileName() != "":
		return append(keys, onNode+s.nodeFileName())
	case strings.HasPrefix(s.Location, inDatabase): // its tables are found by name
		return keys
	case s.Location != "":
		return append(keys, s.Location)
	}
	return keys
}

// groupKeys returns the keys that all files of a pattern share: the pattern, and the names of the table.
func (s *Source) groupKeys() (keys []string) {
	for _, name := range s.Names {
		keys = append(keys, "table:"+norm.NFC.String(name))
	}
	if s.Pattern != "" {
		keys = append(keys, "pattern:"+s.Pattern)
	}
	return keys
}

// sharesName compares in NFC, as the readers of files do.
func (s *Source) sharesName(o *Source) bool {
	return slices.ContainsFunc(s.Names, func(own string) bool {
		return slices.ContainsFunc(o.Names, func(other string) bool { return norm.NFC.String(own) == norm.NFC.String(other) })
	})
}

func sharesAny(a, b []string) bool {
	return slices.ContainsFunc(a, func(one string) bool { return slices.Contains(b, one) })
}
