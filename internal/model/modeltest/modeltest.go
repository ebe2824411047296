// Package modeltest builds models without the configuration parser, for tests of who may read which data.
package modeltest

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// FromText builds a model from layers separated by semicolons. A layer is written as
//
//	id[@service] source[:table] [columns] [id=column] [where filter]
//
// and is private if it has a service. A source has one of three forms:
//
//   - a predefined database, such as db (PostgreSQL) or gpkg (SQLite); dataSource lists them all
//   - a repository file, written as path=content
//   - a glob pattern and the files that match it, written as pattern=path=content,path=content
func FromText(text string) *model.Model {
	m := &model.Model{Environment: "production", Settings: model.DefaultSettings()}
	for written := range strings.SplitSeq(text, ";") {
		written, filter, _ := strings.Cut(written, " where ")
		words := strings.Fields(written)
		if len(words) == 0 {
			continue
		}
		l := model.Layer{Filter: strings.TrimSpace(filter), Service: "city"}
		id, service, private := strings.Cut(words[0], "@")
		l.ID = id
		l.Private = private
		if private {
			l.Service = service
		}
		l.DataSource, l.Table, _ = strings.Cut(words[1], ":")
		for _, word := range words[2:] {
			if column, isID := strings.CutPrefix(word, "id="); isID {
				l.IDColumn = column
				continue
			}
			for name := range strings.SplitSeq(word, ",") {
				l.Properties = append(l.Properties, model.Property{Name: name, Type: "string"})
			}
		}
		source := dataSource(l.DataSource)
		l.DataSource = source.ID
		if _, known := m.DataSource(source.ID); !known {
			m.DataSources = append(m.DataSources, source)
		}
		at := slices.IndexFunc(m.Services, func(s model.Service) bool { return s.ID == l.Service })
		if at < 0 {
			at = len(m.Services)
			m.Services = append(m.Services, model.Service{ID: l.Service})
		}
		m.Services[at].Layers = append(m.Services[at].Layers, l)
	}
	return m
}

func dataSource(text string) model.DataSource {
	if connection, found := map[string]string{
		"db": "Host=db;Database=gis;Password=${A}", "db2": "Database=gis; Timeout=5; host=db;Password=${B}", "other": "Host=other;Search Path=gis",
	}[text]; found {
		return model.DataSource{ID: text, Type: model.TypePostgreSQL, ConnectionString: connection}
	}
	if connection, found := map[string]string{
		"gpkg": "town.gpkg", "gpkg2": "Data Source=./town.gpkg;Mode=ReadOnly", "absolute": "/srv/data/town.gpkg", "village": "village.gpkg",
	}[text]; found {
		return model.DataSource{ID: text, Type: model.TypeSQLite, ConnectionString: connection}
	}
	name, files, _ := strings.Cut(text, "=")
	if !strings.Contains(name, "*") {
		files = text
	}
	s := model.DataSource{ID: name, Type: model.TypeGeoJSON, Path: "/" + name, Data: model.DataFile{Path: name, SHA256: files}}
	for file := range strings.SplitSeq(files, ",") {
		path, content, _ := strings.Cut(file, "=")
		s.Files = append(s.Files, model.DataFile{Path: path, SHA256: content})
	}
	return s
}
