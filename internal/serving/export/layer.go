package export

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Version changes whenever a writer, or a library that it uses, may write other bytes for the same Layer and features.
const Version = 3

// Layer describes the features of a file.
type Layer struct {
	Name, Title, Description string
	Terms                    model.Terms
	// Properties are the columns, in their order.
	Properties []model.Property
	// Key is the property that holds the ids of the features, if each has its own. It is empty if there is none.
	Key string
	// IDs is the property that holds the ids of the features, also if several features can have the same. It is empty if the
	// ids are not a property.
	IDs string
	// IDsComplete means that the property IDs holds the id of every feature, so that no separate column is needed.
	IDsComplete bool
	// GeometryType is the type of all geometries, such as Point. It is empty or Geometry if they have
	// several types.
	GeometryType string
	// SRID is the EPSG code of the coordinates; 0 stands for WGS 84. Files have longitude or easting first.
	SRID int
	// Compact promises that the features are valid JSON without white space, so that a writer need not check them.
	Compact bool
	// LocalTimes means that times without a zone are not in UTC. They need a string column, because timestamps are.
	LocalTimes bool
	// NarrowExtent lets the extent of a GeoParquet file cross the antimeridian. That of a GeoPackage cannot.
	NarrowExtent bool
	// OmitsCrossingBBox leaves such an extent out instead. GeoParquet allows it, but Apache Sedona reads it as the rest of the
	// globe, and then skips the file.
	OmitsCrossingBBox bool
	// SkipGeometry means that the features have no geometries, so that a CSV file needs no columns for them.
	SkipGeometry bool
	// TextIDs means that some ids are not integers.
	TextIDs bool
	// Updated is when the features last changed. If it is zero, a GeoPackage records the time at which it was written instead.
	Updated time.Time
	// MaxBytes is the size that a GeoPackage's spatial index must not make the file exceed. Zero means no limit.
	MaxBytes int64

	// typeObserved means that GeometryType comes from the features, and no longer from the layer's definition.
	typeObserved bool
}

// metadataItems returns the layer's texts as the items of GDAL's default metadata domain.
func (l Layer) metadataItems() map[string]string {
	items := map[string]string{
		"TITLE": l.Title, "DESCRIPTION": l.Description, "ATTRIBUTION": l.Terms.Attribution,
		"LICENSE": l.Terms.License.Name, "LICENSE_URL": l.Terms.License.URL,
	}
	maps.DeleteFunc(items, func(_, text string) bool { return text == "" })
	return items
}

// Writer writes one file.
type Writer interface {
	// Add writes a feature, which is a GeoJSON Feature object.
	Add(ctx context.Context, feature []byte) error
	// Close completes the file.
	Close(ctx context.Context) error
}

// free returns a name that no property has. It ignores case, as databases do.
func (l Layer) free(wanted string) string {
	name := wanted
	for n := 2; slices.ContainsFunc(l.Properties, func(p model.Property) bool { return strings.EqualFold(p.Name, name) }); n++ {
		name = wanted + "_" + strconv.Itoa(n)
	}
	return name
}

// columnNames has the names of a file's columns in lower case, because SQLite and DuckDB ignore case.
type columnNames map[string]bool

// take reserves and returns a unique column name. If the wanted name is already taken, it appends a number, as in bbox_2.
func (taken columnNames) take(wanted string) string {
	name := wanted
	for n := 2; taken[strings.ToLower(name)]; n++ {
		name = wanted + "_" + strconv.Itoa(n)
	}
	taken[strings.ToLower(name)] = true
	return name
}

func (l Layer) epsg() int { return geo.CRS{SRID: l.SRID}.EPSG() }
