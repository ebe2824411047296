package catalog

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// missingFile is the error of a data source whose file does not exist.
type missingFile struct {
	// problem is its position in the list of problems.
	problem int
	path    string
}

// noteMissingFile remembers the problem that is added next, so that it can name the command for the source's layer.
func (p *parser) noteMissingFile(source, name string) {
	if p.missingFiles == nil {
		p.missingFiles = map[string]missingFile{}
	}
	p.missingFiles[fold(source)] = missingFile{problem: len(p.problems.list), path: name}
}

// adviseOnMissingFile completes the error of a layer's data source, if its file is missing. Exports often have their date
// in their name.
func (p *parser) adviseOnMissingFile(l *model.Layer) {
	missing, found := p.missingFiles[fold(l.DataSource)]
	if !found || missing.problem >= len(p.problems.list) || l.ID == "" {
		return
	}
	delete(p.missingFiles, fold(l.DataSource))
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

// successorOf returns the unused file that has most of a missing one's name, and its extension. It returns "" if that is
// not clear.
func (p *parser) successorOf(name string) string {
	base := strings.ToLower(path.Base(name))
	candidates := slices.DeleteFunc(slices.Clone(p.unread), func(file string) bool {
		return !strings.EqualFold(path.Ext(file), path.Ext(name)) || strings.HasPrefix(file, "-")
	})
	best, longest := "", -1
	for _, file := range candidates {
		other := strings.ToLower(path.Base(file))
		shared := 0
		for shared < min(len(base), len(other)) && base[shared] == other[shared] {
			shared++
		}
		switch {
		case shared > longest:
			best, longest = file, shared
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
