package catalog

import (
	"encoding/json"
	"time"

	"github.com/honua-io/honua-gitops/internal/changelimit"
	"github.com/honua-io/honua-gitops/internal/datasetinfo"
)

// File is one file of a bundle: a slash-separated path from the repository's root and its bytes.
type File struct {
	Path    string
	Content []byte
}

// FileDigest is a file without a meaning for this package. Only a change of its digest matters.
type FileDigest struct {
	Path   string
	SHA256 string // lower-case hex
}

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

// Layer is one collection of features.
type Layer struct {
	ID, Title, Description string
	Terms                  Terms
	DataSource             string // id as the data source itself spells it
	Table                  string // table or schema.table; for GeoJSON the file's collection, may be empty
	GeometryColumn         string
	GeometryType           string // as in GeometryTypes, in their spelling
	SRID                   int    // EPSG code; 0 if it is left to a file of the repository
	Properties             []Property
	IDColumn               string    // empty: the source's primary key
	Filter                 string    // in CQL2 text: only what it selects is public; empty: everything is
	BBox                   []float64 // nil, or 4 (minx miny maxx maxy) or 6 numbers
	Extra                  map[string]json.RawMessage
	Checks                 []Check `json:",omitempty"`
	Service                string  // id of the owning service
	Pos                    Position
	// Field is the path of the layer in its file, such as layers[3], if it is not services[i].layers[j].
	Field string
	// Private means that only readers see it: the layer, its service or its environment says so.
	Private bool
	// AccessFile is the file in which the layer or its service says so. It is empty if neither does.
	AccessFile string `json:",omitempty"`
	// MinZoom and MaxZoom limit the zoom levels of tiles; see ZoomRange.
	MinZoom int  `json:",omitempty"`
	MaxZoom *int `json:",omitempty"`
	// ChangeLimits are those that this version gives the layer. They are nil for a live table, for a file without the key, and
	// in earlier dialects.
	ChangeLimits *changelimit.Limits `json:",omitempty"`
	// RetainedLimits apply too, because a rollback or a restore kept them; see Model.WithLimits.
	RetainedLimits changelimit.Set `json:",omitempty"`
	// Info includes what the layer inherits from its service and the catalog.
	Info datasetinfo.Info `json:",omitzero"`
	// Time is nil if the layer names no time columns.
	Time *datasetinfo.Time `json:",omitempty"`
	// CRS are the EPSG codes that the layer asks for besides WGS 84, Web Mercator and its SRID.
	CRS []int `json:",omitempty"`
}

// Property is a column that features show. Type is one of PropertyTypes.
type Property struct {
	Name, Type string
	Extra      map[string]json.RawMessage
	// Description explains the column to readers.
	Description string `json:",omitempty"`
}

// DataSource is a database or file with the features of layers.
type DataSource struct {
	ID, Type         string
	ConnectionString string     // unexpanded: ${NAME} and ${file:PATH} stand as written; empty if Data names a file
	Data             DataFile   // the file that Path names, or zero; for a pattern or several files, one digest and the size of all
	Path             string     // the property path as it is written
	Files            []DataFile // all files that Path names, in the order of their names; each .shp is followed by its sidecars
	Dialect          Dialect    // in which the files are read; zero without a Path
	Options          FileOptions
	Capture          *Capture `json:",omitempty"` // nil if its tables are served live
	Description      string
	Shared           bool     // it comes from shared-config.json
	Overrides        Position // where shared-config.json defines the same id; zero if it does not
	Extra            map[string]json.RawMessage
	Pos              Position
	// Field is the path of the source in its file, such as dataSources[0], if it is in metadata.json or included.
	Field string
}

// Capture says how the tables of a data source are captured.
type Capture struct {
	// Every is the interval of scheduled reads. With 0, tables are read only on request.
	Every time.Duration
	// ApproveAlways makes every change need approval.
	ApproveAlways bool
}

// Layer returns the layer with the id, compared case-insensitively.
func (m *Model) Layer(id string) (Layer, bool) {
	for _, service := range m.Services {
		for _, layer := range service.Layers {
			if fold(layer.ID) == fold(id) {
				return layer, true
			}
		}
	}
	return Layer{}, false
}

// DataSource returns the data source with the id, compared case-insensitively.
func (m *Model) DataSource(id string) (DataSource, bool) {
	for _, source := range m.DataSources {
		if fold(source.ID) == fold(id) {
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
