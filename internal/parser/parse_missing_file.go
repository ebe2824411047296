package parser

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// missingFile refers to the error that was reported for a data source whose file does not exist.
type missingFile struct {
	// problem is the index of the error in the parser's list of problems.
	problem int
	path    string
}

// noteMissingFile remembers that a data source refers to the nonexistent file `name`, so that adviseOnMissingFile can
// extend the error message once the source's layer has been parsed. Call noteMissingFile just before adding that error,
// because it stores the index that the next error will get.
func (p *parser) noteMissingFile(source, name string) {
	if p.missingFiles == nil {
		p.missingFiles = map[string]missingFile{}
	}
	p.missingFiles[model.Fold(source)] = missingFile{problem: len(p.problems.list), path: name}
}

// adviseOnMissingFile extends the error about a missing file of l's data source with the command that updates the layer. A
// missing file has often just been renamed, because many exports have a date in their name.
func (p *parser) adviseOnMissingFile(l *model.Layer) {
	missing, found := p.missingFiles[model.Fold(l.DataSource)]
	if !found || missing.problem >= len(p.problems.list) || l.ID == "" {
		return
	}
	delete(p.missingFiles, model.Fold(l.DataSource))
	file := "FILE"
	if successor := p.successorOf(missing.path); successor != "" {
		file = shell.QuoteIfNeeded(successor)
	}
	problem := &p.problems.list[missing.problem]
	separator := "; if"
	if strings.HasSuffix(problem.Message, "?") {
		separator = " If"
	}
	problem.Message += fmt.Sprintf("%s the file was renamed, run `honua layer add --update %s %s`", separator, l.ID, file)
}

// successorOf guesses what a missing file was renamed to. `name` is its old path. The candidates are the files with the
// same extension that no data source reads. successorOf returns the candidate whose base name shares the longest prefix
// with the old base name, or "" if there is no clear winner.
func (p *parser) successorOf(name string) string {
	base := strings.ToLower(path.Base(name))
	candidates := slices.DeleteFunc(slices.Clone(p.unread), func(file string) bool {
		return !strings.EqualFold(path.Ext(file), path.Ext(name)) || strings.HasPrefix(file, "-")
	})
	best := ""
	longest := -1
	for _, file := range candidates {
		other := strings.ToLower(path.Base(file))
		shared := 0
		for shared < min(len(base), len(other)) && base[shared] == other[shared] {
			shared++
		}
		switch {
		case shared > longest:
			best = file
			longest = shared
		case shared == longest:
			best = ""
		}
	}
	const minShared = 3
	if longest < minShared && len(candidates) > 1 {
		return ""
	}
	return best
}
