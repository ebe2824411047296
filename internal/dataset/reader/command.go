package reader

import (
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"

	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// UpdateCommand is how messages name the command that makes a layer fit its data again. Layers share imports, so a reader
// does not know the layer's id.
const UpdateCommand = geo.UpdateCommand

// Source says how GDAL opens a file, for the commands that messages suggest.
type Source struct {
	Path string
	// Arguments replace the path if that is not enough: the dataset, its layer, and options to open it.
	Arguments []string
}

// Command returns an ogr2ogr command, in backquotes, that writes a GeoPackage beside the file.
func (s Source) Command(options ...string) string {
	target := strings.TrimSuffix(s.Path, path.Ext(s.Path)) + "-converted.gpkg"
	words := slices.Concat([]string{"ogr2ogr"}, options, []string{ShellPath(target)})
	if len(s.Arguments) == 0 {
		words = append(words, ShellPath(s.Path))
	}
	for _, argument := range s.Arguments {
		words = append(words, shell.QuoteIfNeeded(argument))
	}
	return "`" + strings.Join(words, " ") + "`"
}

// ArgumentPath returns a path that no command takes for an option.
func ArgumentPath(name string) string {
	if strings.HasPrefix(name, "-") {
		return "./" + name
	}
	return name
}

// ShellPath quotes a path for a command that people paste into a shell.
func ShellPath(name string) string { return shell.QuoteIfNeeded(ArgumentPath(name)) }
