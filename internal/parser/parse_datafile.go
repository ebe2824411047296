package parser

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// dataFolder is the name of the folders for data: one in the folder of each environment, and one in common.
const dataFolder = "data/"

// InDataFolder reports whether a file of the repository is in a folder for data that an environment can use.
func InDataFolder(environment, name string) bool {
	return strings.HasPrefix(name, "environments/"+environment+"/"+dataFolder) || strings.HasPrefix(name, model.CommonFolder+dataFolder)
}

// other records a file that is not read here.
func (p *parser) other(file model.DataFile) {
	p.data[file.Path] = file
	p.model.Files = append(p.model.Files, model.FileDigest{Path: file.Path, SHA256: file.SHA256})
}

// indexData adds the data files whose content is not at hand.
func (p *parser) indexData(data []model.DataFile) {
	for _, file := range data {
		if _, twice := p.data[file.Path]; twice {
			p.problems.add(model.Problem{File: file.Path, Message: "the file is given twice", Code: model.CodeInvalid})
			continue
		}
		switch {
		case file.SHA256 == "":
			p.unread = append(p.unread, file.Path)
		case InDataFolder(p.model.Environment, file.Path):
			p.other(file)
		default:
			p.data[file.Path] = file
		}
	}
	slices.SortFunc(p.model.Files, func(a, b model.FileDigest) int { return strings.Compare(a.Path, b.Path) })
}

// leaveOutData forgets the files in the folders for data if a data source has a path. A version then has only the files
// that are read, so the others are no part of the model.
func (p *parser) leaveOutData() {
	if p.problems.least < dialects.DataFiles {
		return
	}
	named := map[string]bool{}
	for _, file := range p.model.DataFiles() {
		named[file.Path] = true
	}
	p.model.Files = slices.DeleteFunc(p.model.Files, func(f model.FileDigest) bool { return named[f.Path] || InDataFolder(p.model.Environment, f.Path) })
}

// requirePlace reports a data source that does not say where its data are, or says it twice.
func (p *parser) requirePlace(v value) {
	if p.problems.dialect < dialects.DataFiles {
		v.require("connectionString")
		return
	}
	if v.kind() != kindObject {
		return
	}
	file := v.get("path")
	connection := v.get("connectionString")
	switch {
	case file.doc != nil && connection.doc != nil:
		file.fail(model.CodeInvalid, "is given together with connectionString; keep path for a file of this repository, or connectionString for other data")
	case file.doc == nil && connection.doc == nil:
		v.missing("connectionString", "is required, or path for a file of this repository")
	}
}

// dataPathProblem says why a path cannot name a data file of the repository, or returns "".
func (p *parser) dataPathProblem(name, sourceType string) string {
	switch {
	case sourceType == "":
		return "" // the type is wrong, which is reported already
	case sourceType == model.TypePostgreSQL:
		return "a database is not a file of this repository; use connectionString"
	case sourceType == model.TypeSQLite && p.problems.dialect >= dialects.FileFormats:
		return "SQLite cannot be in the repository; convert the file with `ogr2ogr -preserve_fid cities.gpkg cities.db`, or put it into the data " +
			"directory of every node (Registry.DataDirectory) and name it in connectionString"
	case sourceType != model.TypeGeoJSON && p.problems.dialect < dialects.FileFormats:
		return "only GeoJSON can be in the repository; convert the file with `ogr2ogr -preserve_fid cities.geojson cities.gpkg`, or put it into the data " +
			"directory of every node (Registry.DataDirectory) and name it in connectionString"
	case strings.ContainsAny(name, "\x00\\"):
		return "the path must be written with forward slashes"
	case p.problems.dialect >= dialects.Patterns:
		return p.forbiddenPathProblem(name)
	case path.IsAbs(name) || !filepath.IsLocal(name) || !strings.HasPrefix(path.Clean(name), dataFolder):
		return "must be a path like data/cities.geojson: a file in the folder data of the environment, or in " + model.CommonFolder + dataFolder
	}
	return ""
}
