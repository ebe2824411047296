package model

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// CommonFolder has the files that all environments share.
const CommonFolder = "environments/common/"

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

// ComposedSetting is one effective setting.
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

// Composition returns the model's settings and data sources, with the place of each.
func (m *Model) Composition() Composition {
	var c Composition
	values := m.Settings.Values()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		source := m.Settings.Sources[name]
		c.Settings = append(c.Settings, ComposedSetting{
			Name: name, Value: values[name], Origin: OriginOf(source), Source: source, Overrides: m.Settings.Overridden[name],
		})
	}
	for i := range m.DataSources {
		s := &m.DataSources[i]
		c.DataSources = append(c.DataSources, ComposedDataSource{
			ID: s.ID, Type: s.Type, Origin: OriginOf(s.Pos), Source: s.Pos, Overrides: s.Overrides,
		})
	}
	return c
}

// OriginOf reports whether `source` is in the environment's own files or in the files that all environments share. It
// returns FromDefault for the zero Position.
func OriginOf(source Position) Origin {
	switch {
	case source.File == "":
		return FromDefault
	case strings.HasPrefix(source.File, CommonFolder):
		return FromShared
	}
	return FromEnvironment
}

// Values returns all settings by name, as they would be written in JSON.
func (s Settings) Values() map[string]any {
	values := map[string]any{
		"Ogc.DefaultLimit":              s.Ogc.DefaultLimit,
		"Ogc.MaxLimit":                  s.Ogc.MaxLimit,
		"Cors.Enabled":                  s.Cors.Enabled,
		"Cors.AllowedOrigins":           append([]string{}, s.Cors.AllowedOrigins...),
		"Cors.AllowedMethods":           append([]string{}, s.Cors.AllowedMethods...),
		"Cors.AllowedHeaders":           append([]string{}, s.Cors.AllowedHeaders...),
		"Cors.ExposedHeaders":           append([]string{}, s.Cors.ExposedHeaders...),
		"Cors.AllowCredentials":         s.Cors.AllowCredentials,
		"Cors.MaxAgeSeconds":            int(s.Cors.MaxAge / time.Second),
		"ResponseCaching.Enabled":       s.ResponseCaching.Enabled,
		"ResponseCaching.MaxAgeSeconds": int(s.ResponseCaching.MaxAge / time.Second),
		"ResponseCaching.Public":        s.ResponseCaching.Public,
	}
	if s.HasAccess() {
		values[AccessSetting] = AccessText(s.Ogc.Private)
	}
	if _, given := s.Sources[consistentPagingSetting]; given { // earlier dialects do not have the setting
		values[consistentPagingSetting] = s.Ogc.ConsistentPaging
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
