package model

import (
	"encoding/json"

	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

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
	// in earlier dialects. Use Limits for all that apply.
	ChangeLimits *changelimit.Limits `json:",omitempty"`
	// RetainedLimits apply too, because a rollback or a restore kept them; see Model.WithLimits.
	RetainedLimits changelimit.Set `json:",omitempty"`
	// Info includes what the layer inherits from its service and the catalog.
	Info datasetinfo.Info `json:",omitzero"`
	// Time is nil if the layer names no time columns.
	Time *datasetinfo.Time `json:",omitempty"`
	// CRS are the EPSG codes that the layer asks for besides WGS 84, Web Mercator and its SRID.
	CRS []int `json:",omitempty"`
	// VisibleIDs means that the rows which Filter hides do not compete for feature ids. The parser sets it for filtered
	// layers on files of the repository and on captures, from dialects.VisibleIDs on.
	VisibleIDs bool `json:",omitempty"`
	// FixedColumns limits a live layer without Properties to the columns that its table had at first, unless it is nil. No
	// file states it: the registry sets it in the definition that it passes to a source.
	FixedColumns []string `json:",omitempty"`
	// Withheld are the columns that a rollback or a restore leaves out. No file states it; see WithheldColumns.
	Withheld []string `json:",omitempty"`
	// RowSecurity is RowSecurityNone if the layer is served although its table has lost its row-level security, or empty.
	RowSecurity string `json:",omitempty"`
	// Secured means that the table had row-level security. Like FixedColumns, the registry sets it.
	Secured bool `json:",omitempty"`
	// ExplicitTimes means that times without a zone are served without one, and that the parameter datetime does not choose
	// among several date columns. OnlyMulti means that single geometries are served as multi geometries of one part. The
	// parser sets them where they can matter, from the dialects of the same names on. They are in no digest, so that a gate
	// finds a layer unchanged in an environment that has deployed it before an upgrade.
	ExplicitTimes bool `json:",omitempty" digest:"-"`
	OnlyMulti     bool `json:",omitempty" digest:"-"`
	// RefinedSigns, BarePhones and SignDialect decide nothing. Dialects 10 to 12 set them for a captured layer, and the
	// digests that clusters have stored cover them.
	RefinedSigns bool    `json:",omitempty"`
	BarePhones   bool    `json:",omitempty"`
	SignDialect  Dialect `json:",omitempty"`
	// ImpliedLimits gives the default limits to a captured layer whose dialect precedes change limits. Setting ChangeLimits
	// instead would change the stored digests of its version.
	ImpliedLimits bool `json:"-" digest:"-"`
}

// RowSecurityNone is the only value of the key rowSecurity.
const RowSecurityNone = "none"

// Property is a column that features show. Type is one of PropertyTypes.
type Property struct {
	Name, Type string
	Extra      map[string]json.RawMessage
	// Description explains the column to readers.
	Description string `json:",omitempty"`
	// Epoch is set if the file stores this date or datetime column as Unix timestamps. It is their unit: seconds or milliseconds.
	Epoch string `json:",omitempty"`
	// Format says how a file writes the dates of this column, as in DD/MM/YYYY; see package dateformat.
	Format string `json:",omitempty"`
	// TimeZone is the zone of the times that name none: UTC, or a name such as Asia/Tokyo.
	TimeZone string `json:",omitempty"`
}

// The values of Property.Epoch.
const (
	EpochSeconds      = "seconds"
	EpochMilliseconds = "milliseconds"
)

// EpochUnits returns the values of Property.Epoch.
func EpochUnits() []string { return []string{EpochSeconds, EpochMilliseconds} }

// MaxSRID is the largest code that PostGIS stores.
const MaxSRID = 998_999

// GeometryTypes returns the geometry types that a layer can have.
func GeometryTypes() []string {
	return []string{
		"Point", "LineString", "Polygon", "MultiPoint", "MultiLineString", "MultiPolygon", "GeometryCollection", "Geometry",
	}
}

// PropertyTypes returns the types that a property has in a Model.
func PropertyTypes() []string {
	return []string{"string", "integer", "number", "boolean", "date", "datetime", "time", "uuid", "json"}
}

// PropertyNames returns the names of the properties, in their order.
func PropertyNames(list []Property) []string {
	names := make([]string, len(list))
	for i, p := range list {
		names[i] = p.Name
	}
	return names
}

// LastZoom is the highest zoom level of tiles.
const LastZoom = 24

// ZoomRange returns the first and the last zoom level at which the layer has tiles.
func (l *Layer) ZoomRange() (first, last int) {
	if l.MaxZoom == nil {
		return l.MinZoom, LastZoom
	}
	return l.MinZoom, *l.MaxZoom
}

// ReadersInclude reports whether everybody who may read the other layer may also read l.
func (l *Layer) ReadersInclude(other *Layer) bool {
	return !l.Private || (other.Private && Fold(l.Service) == Fold(other.Service))
}

// HasNewReaders reports whether any layer that exists in both models can be read in the new model by somebody who could
// not read it in the old one. Either model may be nil.
func HasNewReaders(before, after *Model) bool {
	earlier := LayersByID(OrEmpty(before))
	for layer := range OrEmpty(after).Layers() {
		if old := earlier[Fold(layer.ID)]; old != nil && !old.ReadersInclude(layer) {
			return true
		}
	}
	return false
}
