package parser

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// File is one file of a version: a slash-separated path from the repository's root and its bytes.
type File struct {
	Path    string
	Content []byte
}

// sharedConfigPath is the file whose data sources and settings every environment inherits.
const sharedConfigPath = model.CommonFolder + "shared-config.json"

// MetadataPath returns the file with an environment's services and layers.
func MetadataPath(environment string) string { return "environments/" + environment + "/metadata.json" }

// DataSourcesPath returns the file with an environment's data sources.
func DataSourcesPath(environment string) string {
	return "environments/" + environment + "/datasources.json"
}

// AppSettingsPath returns the file with an environment's server settings.
func AppSettingsPath(environment string) string {
	return "environments/" + environment + "/appsettings.json"
}

// ParseWith reads what the files mean for an environment in a dialect, and returns all problems at once, sorted by
// file and place (the first 1,000 errors and the first 1,000 warnings; the rest is counted). A file that is no valid
// JSON has one problem, the first, and no problems that follow from it.
//
// Required are: the file metadata.json with "services"; of a service id, title, layers; of a layer id, title,
// datasource; unless its file is in the repository also geometryType, srid, and, except for GeoJSON, table and
// geometryColumn; of a property name and type; of a data source id, type, and connectionString or path.
//
// data lists the data files of which only the hash is known. Those without a hash were not read: they are only
// suggested for misspelt paths.
func ParseWith(dialect model.Dialect, environment string, files []File, data []model.DataFile) Parsed {
	return newParser(nil, dialect, environment).parse(files, data)
}

func (p *parser) parse(files []File, data []model.DataFile) Parsed {
	p.index(files)
	p.indexData(data)
	p.checkNames()
	p.openMetadata()
	p.openIncludes()
	p.checkCommonMetadata()
	p.readDataSources()
	p.leaveOutData()
	p.readSettings()
	p.readMetadata()
	p.readAbout()
	p.readCatalogInfo()
	p.inheritAccess()
	p.applyPageLimit()
	p.pinByDefault()
	p.checkLimits()
	p.checkCors()
	p.reportEffectless()
	p.checkHidingKeys()
	parsed := Parsed{
		Model: p.model, Problems: p.problems.sorted(), Dialect: p.problems.earliest(), Need: p.problems.needed, Must: p.problems.must,
		Ignored: p.problems.ignored, Disabled: p.disabled,
	}
	if model.HasErrors(parsed.Problems) {
		parsed.Model = nil
	}
	return parsed
}

// parser is the state of one Parse.
type parser struct {
	cache     *Cache // may be nil
	known     names
	described map[string]bool
	inert     map[string]string

	model    *model.Model
	files    map[string]File
	data     map[string]model.DataFile // the files that can be data, by path
	problems problems

	sources  map[string]int // index in model.DataSources, by folded id
	complete bool           // every file that may define data sources could be read
	services map[string]model.Position
	layers   map[string]model.Position
	names    map[string]string // column names, which repeat from layer to layer, stored once
	missing  bool              // the absence of datasources.json has been reported

	sourceFiles    []string        // datasources.json and shared-config.json, as they are named
	selfDescribing map[string]bool // by folded id: the data sources whose files tell their geometry

	metadata   value                    // the root of metadata.json; without a document if it could not be read
	flat       bool                     // metadata.json is in Honua.Server's own format
	parts      map[string]*serviceParts // by folded id of the service
	limit      int                      // the least limit of pages that metadata.json has, 0 for none
	limited    value                    // where metadata.json has this limit
	effectless map[string]*effectless   // by folded name and reason

	firstTranslations value // the first key translations that has an effect

	privateServices map[string]bool // by folded id
	enforced        value           // the setting with which Honua.Server demands credentials, if it is true

	naming            bool     // named is wanted
	named             []string // the paths and patterns of data files, from the root of the configuration
	unread            []string // files that exist, and were not read
	patterns, matches int      // the numbers of paths with wildcards, and of their files

	// missingFiles has the data sources whose file does not exist, by case-folded id.
	missingFiles map[string]missingFile

	disabled []model.Layer

	ownIncludes, commonIncludes []value                   // the roots of the included files
	ownLayers                   map[string]model.Position // by folded id, while the common files are read
}

func newParser(cache *Cache, dialect model.Dialect, environment string) *parser {
	return &parser{
		cache:    cache,
		problems: problems{dialect: dialect},
		known:    namesOf(dialect), described: described(dialect), inert: inert(),
		parts: map[string]*serviceParts{}, effectless: map[string]*effectless{},
		model:    &model.Model{Environment: environment, Settings: model.DefaultSettings()},
		services: map[string]model.Position{},
		layers:   map[string]model.Position{},
		names:    map[string]string{},
		complete: true,

		privateServices: map[string]bool{},
	}
}

// index sorts the files into those with a meaning and those of which only the digest counts.
func (p *parser) index(files []File) {
	p.files = make(map[string]File, len(files))
	p.data = make(map[string]model.DataFile, 2*len(files)) // usually each has a data file
	for _, file := range files {
		if _, twice := p.files[file.Path]; twice {
			p.problems.add(model.Problem{File: file.Path, Message: "the file is given twice", Code: model.CodeInvalid})
		}
		p.files[file.Path] = file
	}
	read := map[string]bool{}
	for _, path := range p.paths() {
		for _, spelling := range p.spellings(path) {
			read[spelling] = true
		}
	}
	for _, file := range files { // usually they are sorted already
		if path := file.Path; !read[path] {
			sum := sha256.Sum256(file.Content)
			p.other(model.DataFile{Path: path, SHA256: hex.EncodeToString(sum[:]), Size: int64(len(file.Content))})
		}
	}
}

// paths returns the files with a meaning of their own.
func (p *parser) paths() []string {
	environment := p.model.Environment
	return []string{MetadataPath(environment), DataSourcesPath(environment), AppSettingsPath(environment), sharedConfigPath}
}

// spellings returns the possible names of one of these files. From dialects.Lenient on it can also be YAML.
func (p *parser) spellings(path string) []string {
	if p.problems.dialect < dialects.Lenient {
		return []string{path}
	}
	stem := strings.TrimSuffix(path, ".json")
	return []string{path, stem + ".yaml", stem + ".yml"}
}

// open reads one of the files; ok is false if it is absent or cannot be read.
func (p *parser) open(path string) (root value, present, ok bool) {
	name := p.written(path)
	if name == "" {
		return value{}, false, false
	}
	doc, ok := load(p.cache, p.files[name], &p.problems)
	if !ok {
		return value{}, true, false
	}
	return doc.root(), true, true
}

// written returns the name under which one of the files exists, or "".
func (p *parser) written(path string) string {
	for _, spelling := range p.spellings(path) {
		if _, found := p.files[spelling]; found {
			return spelling
		}
	}
	return ""
}

// checkCommonMetadata warns if environments/common has a metadata file that the environment does not list under
// "include". Users may expect such a file to apply to all environments, but it is never read.
func (p *parser) checkCommonMetadata() {
	name := p.written(model.CommonFolder + "metadata.json")
	if name == "" || slices.ContainsFunc(p.commonIncludes, func(root value) bool { return root.doc.file == name }) {
		return
	}
	p.problems.add(model.Problem{
		File: name, Severity: model.Warning, Code: model.CodeNoEffect,
		Message: "is not read, because each environment has its own metadata; move catalog there, and include shared layers from there",
	})
}

// checkNames reports files that are there under two names, and those that nobody would read because of their names.
func (p *parser) checkNames() {
	if p.problems.dialect < dialects.Lenient {
		return
	}
	known := map[string]string{}
	for _, path := range p.paths() {
		first := ""
		for _, spelling := range p.spellings(path) {
			known[model.Fold(spelling)] = spelling
			_, found := p.files[spelling]
			if found && first != "" {
				p.problems.add(model.Problem{
					File: spelling, Code: model.CodeDuplicateID,
					Message: "says the same as " + first + "; keep one of the two files",
				})
			} else if found {
				first = spelling
			}
		}
	}
	for path := range p.files {
		if right := known[model.Fold(path)]; right != "" && right != path {
			p.problems.add(model.Problem{File: path, Code: model.CodeInvalid, Message: "is not read under this name; rename it to " + right})
		}
	}
}

// extra stores an unknown property at the top of a file.
func (p *parser) extra(v value, known []string) {
	p.setExtra(v.doc.file, p.keep(v, p.model.Extra[v.doc.file], known))
}

func (p *parser) setExtra(file string, extra map[string]json.RawMessage) {
	if p.model.Extra == nil {
		p.model.Extra = map[string]map[string]json.RawMessage{}
	}
	p.model.Extra[file] = extra
}

// clean reports whether there is no error yet. After the first error, the parser only looks for further problems and
// builds no model.
func (p *parser) clean() bool { return p.problems.counts[model.Error] == 0 }

// intern returns b as a string. Equal strings share their memory.
func (p *parser) intern(b string) string {
	if known, ok := p.names[b]; ok {
		return known
	}
	p.names[b] = b
	return b
}
