package model

import (
	"encoding/json"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// Model is the parsed configuration of an environment. It may be shared, and must not be changed.
type Model struct {
	Environment string
	About       About
	Services    []Service    // in the order of metadata.json
	DataSources []DataSource // of the environment, then shared ones not overridden
	Settings    Settings     // from appsettings.json over shared-config.json
	Files       []FileDigest // every file that is not read into the fields above, sorted by path
	// Extra are the properties at the top of a file that this version does not know, by path and name.
	Extra map[string]map[string]json.RawMessage
	// InForce are the restrictions of the environment that serves the model, if they are known; see Restricted.
	InForce []string `json:",omitempty"`
	// KeptFor has the layers that only InForce makes private, as KeptPrivate returns them.
	KeptFor map[string]string `json:",omitempty"`
	// Ineffective are the warnings with CodeIneffective.
	Ineffective []Problem `json:",omitempty"`
	// AsOf is when the data files were committed, or when the captured table was read. Zero means the current time. When
	// change limits are checked, AsOf decides whether a date in the data lies in the future.
	AsOf time.Time `json:",omitzero"`
}

// Service is a named group of layers.
type Service struct {
	ID, Title, Description string
	Terms                  Terms
	Layers                 []Layer
	Extra                  map[string]json.RawMessage // properties this version does not know, as written
	Pos                    Position
	// Private means that the service itself says so.
	Private bool
	// Info has the contact of the catalog if the service states none.
	Info datasetinfo.Info `json:",omitzero"`
}

// FileDigest identifies a file that is not parsed as configuration, such as a data file. Only its digest is compared.
type FileDigest struct {
	Path   string
	SHA256 string // lower-case hex
}

// OrEmpty returns m, or an empty model with the default settings if m is nil.
func OrEmpty(m *Model) *Model {
	if m == nil {
		return &Model{Settings: DefaultSettings()}
	}
	return m
}

// Layer returns the layer with the id, compared case-insensitively.
func (m *Model) Layer(id string) (Layer, bool) {
	for _, service := range m.Services {
		for _, layer := range service.Layers {
			if Fold(layer.ID) == Fold(id) {
				return layer, true
			}
		}
	}
	return Layer{}, false
}

// DataSource returns the data source with the id, compared case-insensitively.
func (m *Model) DataSource(id string) (DataSource, bool) {
	for _, source := range m.DataSources {
		if Fold(source.ID) == Fold(id) {
			return source, true
		}
	}
	return DataSource{}, false
}

// LayerCount returns the number of layers of all services.
func (m *Model) LayerCount() int {
	count := 0
	for i := range m.Services {
		count += len(m.Services[i].Layers)
	}
	return count
}

// Layers yields the layers of all services.
func (m *Model) Layers() iter.Seq[*Layer] {
	return func(yield func(*Layer) bool) {
		for i := range m.Services {
			for j := range m.Services[i].Layers {
				if !yield(&m.Services[i].Layers[j]) {
					return
				}
			}
		}
	}
}

// LayersByID indexes the model's layers by their ids in lower case.
func LayersByID(m *Model) map[string]*Layer {
	index := make(map[string]*Layer, m.LayerCount())
	for layer := range m.Layers() {
		index[Fold(layer.ID)] = layer
	}
	return index
}

// SourcesByID indexes the model's data sources by their ids in lower case.
func SourcesByID(m *Model) map[string]*DataSource {
	index := make(map[string]*DataSource, len(m.DataSources))
	for i := range m.DataSources {
		index[Fold(m.DataSources[i].ID)] = &m.DataSources[i]
	}
	return index
}

// DataFiles returns the data files that data sources name, each once, sorted by path.
func (m *Model) DataFiles() []DataFile {
	named := make([]DataFile, 0, len(m.DataSources))
	for i := range m.DataSources {
		source := &m.DataSources[i]
		if len(source.Files) == 0 && source.Data.Path != "" { // a model that was not parsed
			named = append(named, source.Data)
		}
		named = append(named, source.Files...)
	}
	if len(named) == 0 {
		return nil
	}
	slices.SortFunc(named, func(a, b DataFile) int { return strings.Compare(a.Path, b.Path) })
	return slices.CompactFunc(named, func(a, b DataFile) bool { return a.Path == b.Path })
}

// MapLayers returns a copy of the model, after calling `change` on each layer of the copy.
func (m *Model) MapLayers(change func(*Layer)) *Model {
	changed := *m
	changed.Services = slices.Clone(m.Services)
	for i := range changed.Services {
		changed.Services[i].Layers = slices.Clone(changed.Services[i].Layers)
	}
	for layer := range changed.Layers() {
		change(layer)
	}
	return &changed
}

// Fold returns the key under which ids that differ only in case are the same.
func Fold(id string) string { return pinned.Current.Lower(id) }
