package parser

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// readDataSources reads the environment's data sources, then the shared ones that it does not override.
func (p *parser) readDataSources() {
	p.sourceFiles = []string{p.written(DataSourcesPath(p.model.Environment)), p.written(sharedConfigPath)}
	expected := len(p.ownIncludes) + len(p.commonIncludes) // usually each has one
	p.sources = make(map[string]int, expected)
	p.selfDescribing = make(map[string]bool, expected)
	taken := make(map[string]model.Position, expected)
	if root, present, ok := p.open(DataSourcesPath(p.model.Environment)); ok {
		root.require("datasources")
		for name, v := range root.fields(p.known.dataSources) {
			if name == "datasources" {
				p.dataSources(v, taken, false)
				continue
			}
			p.extra(v, p.known.dataSources)
		}
	} else if present {
		p.complete = false
	}
	if own := p.metadata.get("datasources"); own.doc != nil && own.lenient() {
		own.need("data sources in metadata.json")
		p.dataSources(own, taken, false)
	}
	p.includedDataSources(p.ownIncludes, taken, false)
	clear(taken)
	p.readSharedConfig(taken)
	p.includedDataSources(p.commonIncludes, taken, true)
}

func (p *parser) readSharedConfig(taken map[string]model.Position) {
	root, present, ok := p.open(sharedConfigPath)
	if !ok {
		p.complete = p.complete && !present
		return
	}
	for name, v := range root.fields(p.known.shared) {
		switch name {
		case "datasources":
			p.dataSources(v, taken, true)
		case "settings":
			p.settings(v)
		default:
			p.extra(v, p.known.shared)
		}
	}
}

func (p *parser) dataSources(list value, taken map[string]model.Position, shared bool) {
	for v := range list.elements() {
		source := p.dataSource(v, taken)
		if source.ID == "" {
			p.complete = p.complete && v.kind() == kindObject && !v.has("id")
			continue
		}
		if index, overridden := p.sources[model.Fold(source.ID)]; overridden {
			if own := &p.model.DataSources[index]; shared && !own.Shared {
				own.Overrides = source.Pos
			}
			continue
		}
		source.Shared = shared
		p.selfDescribing[model.Fold(source.ID)] = p.problems.dialect >= dialects.FileFormats && v.has("path")
		p.sources[model.Fold(source.ID)] = len(p.model.DataSources)
		p.model.DataSources = append(p.model.DataSources, source)
	}
}

func (p *parser) dataSource(v value, taken map[string]model.Position) model.DataSource {
	s := model.DataSource{Pos: v.position()}
	v.require("id")
	if !v.lenient() || !v.has("provider") {
		v.require("type")
	}
	p.requirePlace(v)
	if !slices.Contains(p.sourceFiles, v.doc.file) {
		s.Field = v.path()
	}
	var connection, file, capture value
	for name, member := range v.fields(p.known.dataSource) {
		switch name {
		case "id":
			s.ID = p.uniqueID(member, taken, "data source")
		case "type":
			s.Type = p.sourceType(member)
		case "provider":
			member.need("provider")
			if !v.has("type") {
				s.Type = p.sourceType(member)
			}
		case "connectionString":
			connection = member
		case "path":
			file = member
		case "capture":
			capture = member
		case "x", "y", "wkt", "delimiter", "encoding", "fileColumn": // they depend on the type
		case "records", "hiddenRows", "range": // so do these, which only their dialects know
		case "description":
			s.Description = member.text()
		default:
			s.Extra = p.keep(member, s.Extra, p.known.dataSource)
		}
	}
	p.fileOptions(v, &s)
	if capture.doc != nil {
		p.capture(capture, &s)
	}
	if file.doc != nil {
		p.readPath(file, &s)
	}
	if connection.doc != nil && connection.expectKind(kindString) {
		s.ConnectionString = connection.text()
		if message := connectionProblem(s.Type, s.ConnectionString); message != "" {
			connection.fail(model.CodeInvalid, "%s", message)
		} else if s.Type == model.TypeSQLite && IsAbsolute(model.FilePath(s.ConnectionString)) {
			connection.warn(model.CodeMoved, "the path is absolute: a node looks for the file in its data directory (Registry.DataDirectory), "+
				"at this path if that lies there, else by the file's name")
		}
	}
	return s
}

// sourceType reads a type, from dialects.Lenient on also as the provider's name in Honua.Server's format.
func (p *parser) sourceType(v value) string {
	known := dataSourceTypesIn(p.problems.dialect)
	if !v.lenient() {
		return p.word(v, "data-source type", slices.DeleteFunc(known, func(name string) bool { return name == model.TypeSQLite }))
	}
	if v.kind() == kindString && model.Spelled(v.text(), known) == "" {
		if name, supported := provider(v.text()); supported {
			v.need("a provider as Honua.Server names it")
			return name
		} else if name != "" {
			v.fail(model.CodeUnknownValue, "%s is not read by this server (it reads %s); copy the data to one of these, with ogr2ogr for example",
				name, strings.Join(known, ", "))
			return ""
		}
	}
	name := p.word(v, "data-source type", known)
	if name == model.TypeSQLite {
		v.need("the data-source type SQLite")
	}
	return name
}

// connectionProblem says what is wrong with a connection string, without quoting any of it.
func connectionProblem(sourceType, connection string) string {
	if strings.TrimSpace(connection) == "" {
		return "must not be empty"
	}
	if opened, closed := placeholders(connection); opened != closed {
		return "has a ${ without its }; write ${NAME} or ${file:PATH}"
	}
	switch sourceType {
	case model.TypeGeoJSON, model.TypeGeoPackage, model.TypeSQLite:
	default:
		return ""
	}
	name := model.FilePath(connection)
	if sourceType == model.TypeSQLite && (strings.Contains(connection, ":memory:") || strings.Contains(connection, "mode=memory")) {
		return "names a database in memory, which holds nothing; name a file in the data directory, like Data Source=cities.db"
	}
	if sourceType == model.TypeSQLite && IsAbsolute(name) && !strings.ContainsRune(name, 0) {
		return "" // as Honua.Server has them
	}
	return pathProblem(name)
}

// IsAbsolute reports whether a path begins at the root of a file system, or of a drive of Windows.
func IsAbsolute(name string) bool {
	onDrive := len(name) > 2 && isLetter(name[0]) && name[1] == ':' && (name[2] == '/' || name[2] == '\\')
	return path.IsAbs(name) || onDrive
}

// pathProblem says why a path leads out of the data directory. A path with placeholders is checked on the node, where
// their values are known.
func pathProblem(name string) string {
	switch {
	case strings.Contains(name, "${"):
		return ""
	case strings.ContainsAny(name, "\x00\\"):
		return "the path must be written with forward slashes"
	case path.IsAbs(name), len(name) > 1 && isLetter(name[0]) && name[1] == ':', strings.Contains(name, ":/"):
		return "the path must be relative to the data directory"
	case name == ".":
		return "must name a file"
	case !filepath.IsLocal(name):
		return "the path must not leave the data directory"
	}
	return ""
}

// placeholders counts the ${ in a text, and how many of them are closed by a }.
func placeholders(text string) (opened, closed int) {
	for {
		_, rest, found := strings.Cut(text, "${")
		if !found {
			return opened, closed
		}
		opened++
		name, after, ended := strings.Cut(rest, "}")
		if ended && name != "" && !strings.Contains(name, "${") {
			closed++
		}
		text = after
		if !ended {
			return opened, closed
		}
	}
}
