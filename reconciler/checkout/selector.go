// Package checkout selects the files of a commit that an environment needs, so that only the data files which its
// configuration names are fetched. The leader and the commands that need no cluster share it.
package checkout

import (
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// Selector selects the files that a configuration names.
type Selector struct {
	// Cache may be nil.
	Cache *parser.Cache
}

// Select implements gitsync.Selector.
func (s Selector) Select(environment string, read []gitsync.File) gitsync.Selection {
	files, _ := Split(read)
	configuration, data := s.Cache.NamedFiles(environment, files)
	return gitsync.Selection{Configuration: configuration, Data: data}
}

// Split separates the data files from the others.
func Split(read []gitsync.File) (files []parser.File, data []model.DataFile) {
	for _, f := range read {
		if f.SHA256 == "" {
			files = append(files, parser.File{Path: f.Path, Content: f.Content})
		} else {
			data = append(data, model.DataFile{Path: f.Path, SHA256: f.SHA256, Size: f.Size})
		}
	}
	return files, data
}

// Unread returns the files that a read of Git passed by, as parser.ParseWith takes them.
func Unread(result *gitsync.Result) []model.DataFile {
	files := make([]model.DataFile, len(result.Unread))
	for i, name := range result.Unread {
		files[i].Path = name
	}
	return files
}
