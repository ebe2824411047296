package parser

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/syntax/glob"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

const (
	maxPathBytes = 1024
	// maxPatterns and maxMatches bound the paths with wildcards of one environment, and all their matches together.
	maxPatterns = 1_000
	maxMatches  = 1_000_000
)

// NamedFiles returns the paths and patterns, from the root of the configuration, of the files that an environment's
// configuration is written in and of its data files, as far as the given files tell. It reports no mistakes.
func NamedFiles(environment string, files []File) (configuration, data []string) {
	return newParser(nil, model.NewestDialect, environment).namedFiles(files)
}

func (p *parser) namedFiles(files []File) (configuration, data []string) {
	p.naming = true
	for _, name := range p.paths() {
		configuration = append(configuration, p.spellings(name)...)
	}
	p.index(files)
	p.openMetadata()
	configuration = append(configuration, p.openIncludes()...)
	p.readDataSources()
	slices.Sort(p.named)
	return configuration, slices.Compact(p.named)
}

// readPath finds the files that a data source names.
func (p *parser) readPath(v value, s *model.DataSource) {
	v.needDialect(dialects.DataFiles, "a data file in the repository")
	if !v.expectKind(kindString) {
		return
	}
	s.Path = v.text()
	s.Dialect = p.problems.dialect
	if problem := p.dataPathProblem(s.Path, s.Type); problem != "" {
		v.fail(model.CodeInvalid, "%s", problem)
		return
	}
	name := path.Clean(s.Path)
	if _, overridden := p.sources[model.Fold(s.ID)]; overridden && p.problems.dialect >= dialects.Patterns {
		v.needDialect(dialects.Patterns, "a shared data source whose file is not read")
		return
	}
	if !p.admitPattern(v, name) {
		return
	}
	if p.naming {
		p.addNamed(name)
	}
	matches, exact := p.find(v, name, s)
	isPattern := !exact && glob.IsPattern(name)
	if p.problems.dialect >= dialects.Patterns && (!strings.HasPrefix(name, dataFolder) || isPattern) {
		v.needDialect(dialects.Patterns, "a pattern, or a data file outside the folders for data")
	}
	for _, file := range matches {
		s.Files = append(append(s.Files, file), p.sidecarsOf(file, s.Type)...)
	}
	switch {
	case len(matches) == 0:
	case !exact:
		s.Data = p.summary(name, s)
	case len(s.Files) > 1:
		s.Data = p.summary(matches[0].Path, s)
	default:
		s.Data = matches[0]
	}
}

// addNamed records where the files of a path may be.
func (p *parser) addNamed(name string) {
	for _, place := range p.candidatePaths(name) {
		// The extension decides which sidecars are fetched, because honua layer add does not know the type yet.
		format, _ := fileformat.ByPath(place)
		p.named = append(p.named, place)
		p.named = append(p.named, format.SidecarPaths(int(p.problems.dialect), place)...)
	}
}

// forbiddenPathProblem says why a path leads to where the environment must not read, or returns "".
func (p *parser) forbiddenPathProblem(name string) string {
	rest, rooted := strings.CutPrefix(name, "/")
	rest = path.Clean(rest)
	switch {
	case !isRelative(rest):
		return "must be a path like data/cities.geojson, in the folder of the environment or in " + model.CommonFolder +
			", or like /maps/cities.geojson, from the root of the configuration; it cannot leave these"
	case rooted && p.isForeign(rest) && !glob.IsPattern(strings.Split(rest, "/")[1]):
		return "is in the folder of another environment; move the file to " + model.CommonFolder + dataFolder + ", or out of environments/"
	}
	return ""
}

// isRelative reports whether a clean path names something below the folder in which it begins.
func isRelative(name string) bool {
	return fs.ValidPath(name) && name != "." && len(name) <= maxPathBytes && !strings.ContainsAny(name, "\x00\n\\")
}

func (p *parser) ownFolder() string { return "environments/" + p.model.Environment + "/" }

// isForeign reports whether a file is in the folder of another environment.
func (p *parser) isForeign(name string) bool {
	return strings.HasPrefix(name, "environments/") && strings.Count(name, "/") > 1 && p.shortName(name) == name
}

// shortName returns a path without the environment's folder or the common one.
func (p *parser) shortName(name string) string {
	if short, common := strings.CutPrefix(name, model.CommonFolder); common {
		return short
	}
	return strings.TrimPrefix(name, p.ownFolder())
}

// candidatePaths returns what a clean path can mean from the root of the configuration.
func (p *parser) candidatePaths(name string) []string {
	if rest, rooted := strings.CutPrefix(name, "/"); rooted {
		return []string{rest}
	}
	return []string{p.ownFolder() + name, model.CommonFolder + name}
}

// admitPattern counts the paths with wildcards, because each is compared with all files.
func (p *parser) admitPattern(v value, name string) bool {
	if p.problems.dialect < dialects.Patterns || !glob.IsPattern(name) {
		return true
	}
	p.patterns++
	if p.patterns > maxPatterns || p.matches > maxMatches {
		v.fail(model.CodeTooLarge, "an environment can have %d patterns, with %d matches in all", maxPatterns, maxMatches)
		return false
	}
	return true
}

// find returns the files that a path names, in the order of their names, and reports if there are none.
func (p *parser) find(v value, name string, s *model.DataSource) (matches []model.DataFile, exact bool) {
	places := p.candidatePaths(name)
	matches = p.existing(places)
	exact = len(matches) > 0
	pattern := !exact && p.problems.dialect >= dialects.Patterns && glob.IsPattern(name)
	if pattern {
		matches = p.match(places, s.Type)
	}
	key := p.shortName
	if path.IsAbs(name) {
		key = func(name string) string { return name }
	}
	slices.SortStableFunc(matches, func(a, b model.DataFile) int { return strings.Compare(key(a.Path), key(b.Path)) })
	for i := 1; i < len(matches); i++ {
		a := matches[i-1].Path
		b := matches[i].Path
		if key(a) == key(b) {
			v.fail(model.CodeDuplicateID, "names two files: %s and %s; rename one of them", a, b)
			return nil, false
		}
	}
	if len(matches) > 0 || p.naming || p.problems.full(model.Error) {
		return matches, exact
	}
	p.noteMissingFile(s.ID, name)
	switch {
	case pattern:
		v.fail(model.CodeDangling, "no file matches %s", strings.Join(places, " or "))
	case path.IsAbs(name):
		v.fail(model.CodeDangling, "there is no file %s in the configuration%s", places[0], p.suggestFile(name))
	default:
		v.fail(model.CodeDangling, "there is neither %s nor %s%s", places[0], places[1], p.suggestFile(name))
	}
	return matches, exact
}

func (p *parser) existing(names []string) (files []model.DataFile) {
	for _, name := range names {
		if file, found := p.data[name]; found && !p.isForeign(name) {
			files = append(files, file)
		}
	}
	return files
}

func (p *parser) match(patterns []string, sourceType string) (files []model.DataFile) {
	format, _ := fileformat.ByName(sourceType)
	for _, text := range patterns {
		pattern := glob.Compile(text)
		for name, file := range p.data {
			if pattern.Match(name) && !p.isForeign(name) && format.AcceptsMatch(int(p.problems.dialect), name) {
				files = append(files, file)
			}
		}
	}
	p.matches += len(files)
	return files
}

// sidecarsOf returns the sidecars that a file has, and that its type reads in this dialect.
func (p *parser) sidecarsOf(file model.DataFile, sourceType string) []model.DataFile {
	format, _ := fileformat.ByName(sourceType)
	sidecars := p.existing(format.SidecarPaths(int(p.problems.dialect), file.Path))
	return slices.DeleteFunc(sidecars, func(f model.DataFile) bool {
		return f.Size == 0 && format.Sidecar(f.Path).Role == fileformat.Auxiliary
	})
}

// summary returns one digest and one size for all files of a data source. Equal copies in the folders of two
// environments have the same digest, unless readers see the paths.
func (p *parser) summary(name string, s *model.DataSource) model.DataFile {
	all := model.DataFile{Path: name}
	digest := sha256.New()
	for _, file := range s.Files {
		if s.Options.FileColumn == "" {
			file.Path = p.shortName(file.Path)
		}
		fmt.Fprintf(digest, "%s %s\x00", file.SHA256, file.Path)
		all.Size += file.Size
	}
	all.SHA256 = hex.EncodeToString(digest.Sum(nil))
	return all
}

// suggestFile names the file whose name is nearest to a path, if one is near.
func (p *parser) suggestFile(name string) string {
	known := slices.AppendSeq(slices.Clone(p.unread), maps.Keys(p.data))
	for i, file := range known {
		known[i] = p.shortName(file)
		if known[i] == file || path.IsAbs(name) {
			known[i] = "/" + file
		}
	}
	slices.Sort(known)
	return spelling.Suggest(name, known)
}
