package capture

import (
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// File is the capture from which a table is served. The zero value means that there is none. Nodes store it as JSON.
type File struct {
	ID     string `json:"id,omitempty"`
	SHA256 string `json:"sha256,omitempty"`
	Size   int64  `json:"size,omitempty"`
	// ChangedAt is when readers first got these rows, in Unix milliseconds.
	ChangedAt int64 `json:"changedAt,omitempty"`
}

// FileOf returns the file of a capture, which may be nil.
func FileOf(c *fsm.Capture) File {
	if c == nil {
		return File{}
	}
	return File{ID: c.ID, SHA256: c.SHA256, Size: c.Size, ChangedAt: c.ChangedAt}
}

// Binding has the capture of each captured table of a version, by the table's name. It is never changed.
type Binding map[string]File

// Published returns the binding of an environment's active version.
func Published(state *fsm.State, environment string) Binding {
	var b Binding
	for t := range state.CapturedTables(environment) {
		if t.Use == nil {
			continue
		}
		if b == nil {
			b = Binding{}
		}
		b[t.Name] = FileOf(state.Capture(t.Published()))
	}
	return b
}

// With returns a binding in which one table has another capture.
func (b Binding) With(table string, file File) Binding {
	next := Binding{}
	maps.Copy(next, b)
	next[table] = file
	return next
}

// SameRows reports whether both bindings serve the same files.
func (b Binding) SameRows(other Binding) bool {
	return maps.EqualFunc(b, other, func(x, y File) bool { return x.SHA256 == y.SHA256 })
}

// Hashes returns the data files of the binding.
func (b Binding) Hashes() (hashes []string) {
	for _, file := range b {
		if file.SHA256 != "" {
			hashes = append(hashes, file.SHA256)
		}
	}
	return hashes
}

// Apply returns a model in which each captured layer reads its capture as a data file, from a data source with the name of
// the table. A captured layer without a capture is unavailable: it never reads the database. If nothing is captured, the
// result is the model itself, which may be nil.
//
// The result says how layers are read, and nothing else. Exposure and plans need the model that was parsed.
func (b Binding) Apply(m *model.Model) *model.Model {
	if m == nil {
		return nil
	}
	captured := map[string]bool{}
	for _, source := range m.DataSources {
		if source.Capture != nil {
			captured[source.ID] = true
		}
	}
	if len(b) == 0 && len(captured) == 0 {
		return m
	}
	return b.bind(m, func(layer *model.Layer) bool {
		_, found := b[Name(layer)]
		return found || captured[layer.DataSource]
	})
}

// Preview is Apply for a deployment that waits: a table without a capture is read live, as any other table would be.
func (b Binding) Preview(m *model.Model) *model.Model {
	if len(b) == 0 {
		return m
	}
	return b.bind(m, func(layer *model.Layer) bool { return b[Name(layer)].SHA256 != "" })
}

func (b Binding) bind(model *model.Model, isCaptured func(*model.Layer) bool) *model.Model {
	bound := *model
	bound.DataSources = slices.Clip(model.DataSources)
	bound.Services = slices.Clone(model.Services)
	for s := range bound.Services {
		bound.Services[s].Layers = slices.Clone(bound.Services[s].Layers)
	}
	added := map[string]bool{}
	for _, layer := range layersOf(&bound) {
		if !isCaptured(layer) {
			continue
		}
		name := Name(layer)
		if !added[name] {
			added[name] = true
			bound.DataSources = append(bound.DataSources, b[name].source(name))
		}
		layer.DataSource = name
	}
	return &bound
}

func (f File) source(table string) model.DataSource {
	source := model.DataSource{ID: table, Type: fileformat.Capture, Path: table, Dialect: dialects.Captures}
	if f.SHA256 != "" {
		source.Data = model.DataFile{Path: table, SHA256: f.SHA256, Size: f.Size}
		source.Files = []model.DataFile{source.Data}
	}
	return source
}

// Model returns a model with only some layers of the table, which read a capture. Without layers, it has all of the table's.
func (t *Table) Model(environment string, file File, layers ...*model.Layer) *model.Model {
	if len(layers) == 0 {
		layers = t.Layers
	}
	return Binding{t.Name: file}.Apply(reduced(environment, t.Source, layers))
}

// Live returns a model with only the layers of the table, which read the database.
func (t *Table) Live(environment string) *model.Model {
	return reduced(environment, t.Source, t.Layers)
}

func reduced(environment string, source *model.DataSource, layers []*model.Layer) *model.Model {
	var service model.Service
	for _, layer := range layers {
		service.Layers = append(service.Layers, *layer)
	}
	return &model.Model{Environment: environment, Services: []model.Service{service}, DataSources: []model.DataSource{*source}}
}
