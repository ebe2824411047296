package catalog

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/format"
)

// Origin says which of the layers of configuration a value comes from. Each overrides the one below it.
type Origin string

// The origins, the strongest first.
const (
	FromEnvironment Origin = "environment" // a file of environments/<environment>/
	FromShared      Origin = "shared"      // environments/common/shared-config.json
	FromDefault     Origin = "default"     // no file has the value
)

// Composition has the settings and data sources of an environment after all files were combined, with the place of
// each. It has no connection strings, because they may hold secrets.
type Composition struct {
	Settings    []ComposedSetting    // sorted by name
	DataSources []ComposedDataSource // of the environment, then shared ones not overridden
}

// ComposedSetting is one setting in force.
type ComposedSetting struct {
	Name   string // like Ogc.MaxLimit
	Value  any    // as it would be written in JSON; durations are seconds
	Origin Origin
	Source Position // where it is written; zero for a default
	// Overrides is the place of the weaker value that this one overrides, or zero.
	Overrides Position
}

// ComposedDataSource is one data source that layers can name.
type ComposedDataSource struct {
	ID, Type  string
	Origin    Origin
	Source    Position
	Overrides Position // the shared definition that it replaces; zero if there is none
}

// Compose reads the settings and data sources of an environment in the newest dialect. It leaves out what is wrong;
// Parse reports that.
func Compose(environment string, files []File) Composition {
	return ComposeIn(NewestDialect, environment, files)
}

// ComposeIn is Compose in a given dialect.
func ComposeIn(dialect Dialect, environment string, files []File) Composition {
	p := newParser(nil, dialect, environment)
	p.index(files)
	if dialect >= format.DialectLenient {
		p.openMetadata()
		p.openIncludes()
	}
	p.readDataSources()
	p.readSettings()
	p.readMetadata()
	p.applyPageLimit()
	p.checkLimits()
	return p.model.Composition()
}

// Composition returns the model's settings and data sources, with the place of each.
func (m *Model) Composition() Composition {
	var c Composition
	values := m.Settings.values()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		source := m.Settings.Sources[name]
		c.Settings = append(c.Settings, ComposedSetting{
			Name: name, Value: values[name], Origin: originOf(source), Source: source, Overrides: m.Settings.Overridden[name],
		})
	}
	for i := range m.DataSources {
		s := &m.DataSources[i]
		c.DataSources = append(c.DataSources, ComposedDataSource{
			ID: s.ID, Type: s.Type, Origin: originOf(s.Pos), Source: s.Pos, Overrides: s.Overrides,
		})
	}
	return c
}

func originOf(source Position) Origin {
	switch {
	case source.File == "":
		return FromDefault
	case strings.HasPrefix(source.File, commonFolder):
		return FromShared
	}
	return FromEnvironment
}

// values returns all settings by name, as they would be written in JSON.
func (s Settings) values() map[string]any {
	values := map[string]any{
		"Ogc.DefaultLimit":              s.Ogc.DefaultLimit,
		"Ogc.MaxLimit":                  s.Ogc.MaxLimit,
		"Cors.Enabled":                  s.Cors.Enabled,
		"Cors.AllowedOrigins":           listed(s.Cors.AllowedOrigins),
		"Cors.AllowedMethods":           listed(s.Cors.AllowedMethods),
		"Cors.AllowedHeaders":           listed(s.Cors.AllowedHeaders),
		"Cors.ExposedHeaders":           listed(s.Cors.ExposedHeaders),
		"Cors.AllowCredentials":         s.Cors.AllowCredentials,
		"Cors.MaxAgeSeconds":            int(s.Cors.MaxAge / time.Second),
		"ResponseCaching.Enabled":       s.ResponseCaching.Enabled,
		"ResponseCaching.MaxAgeSeconds": int(s.ResponseCaching.MaxAge / time.Second),
		"ResponseCaching.Public":        s.ResponseCaching.Public,
	}
	if s.HasAccess() {
		values[accessSetting] = accessText(s.Ogc.Private)
	}
	for name, value := range s.Extra {
		values[name] = value
	}
	for name, value := range s.Ogc.Extra {
		values["Ogc."+name] = value
	}
	for name, value := range s.Cors.Extra {
		values["Cors."+name] = value
	}
	for name, value := range s.ResponseCaching.Extra {
		values["ResponseCaching."+name] = value
	}
	return values
}

// listed is never null in JSON.
func listed(texts []string) []string {
	if texts == nil {
		return []string{}
	}
	return texts
}
