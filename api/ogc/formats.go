package ogc

import (
	"bufio"
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/internal/serving/export"
)

// The media types of downloads.
const (
	typeCSV        = "text/csv" // without a charset it means UTF-8 (RFC 7111, 5.1)
	typeGeoPackage = "application/geopackage+sqlite3"
	typeParquet    = "application/vnd.apache.parquet"
)

// downloadFormat declares a file format that readers can download. Content negotiation, links, the portal's buttons,
// the API definition and error messages all follow from downloadFormats.
type downloadFormat struct {
	name      string // the value of the parameter f
	mediaType string
	extension string
	title     string
	// routes has routeItems if any selection of features can be downloaded in this format, and routeFile if each edition
	// has a cached file in it.
	routes []string
	// gzip means that a selection is compressed for clients that accept it.
	gzip bool
	// spatialOrder means that an edition's file has nearby features next to each other.
	spatialOrder bool
	// omitsTime means that the file does not record when the layer was updated, so that time is not in its key.
	omitsTime bool

	// A format has newStream if it is written sequentially, and newFile if its writer needs random access.
	newStream func(out *bufio.Writer, job fileJob) (export.Writer, error)
	newFile   func(ctx context.Context, path string, job fileJob, limit int64) (export.Writer, error)
}

// downloadFormats lists the formats in the order in which they are offered.
var downloadFormats = []*downloadFormat{
	{
		name: "csv", mediaType: typeCSV, extension: ".csv", title: "CSV",
		routes: []string{routeItems}, gzip: true,
		newStream: func(out *bufio.Writer, job fileJob) (export.Writer, error) {
			return export.NewCSV(out, job.content, job.spreadsheet)
		},
	},
	{
		name: "gpkg", mediaType: typeGeoPackage, extension: ".gpkg", title: "GeoPackage",
		routes: []string{routeItems, routeFile},
		newFile: func(ctx context.Context, path string, job fileJob, limit int64) (export.Writer, error) {
			return export.NewGeoPackage(ctx, path, job.content, limit)
		},
	},
	{
		// f=geojson is one page of the features.
		name: "geojson-file", mediaType: typeGeoJSON, extension: ".geojson", title: "GeoJSON",
		routes: []string{routeItems}, gzip: true,
		newStream: func(out *bufio.Writer, job fileJob) (export.Writer, error) {
			return newGeoJSONWriter(out, job.content.SRID), nil
		},
	},
	{
		name: "parquet", mediaType: typeParquet, extension: ".parquet", title: "GeoParquet",
		routes: []string{routeFile}, spatialOrder: true, omitsTime: true,
		newStream: func(out *bufio.Writer, job fileJob) (export.Writer, error) {
			return export.NewParquet(out, job.content), nil
		},
	},
}

// downloadsOf returns the formats that a route offers.
func downloadsOf(route string) []*downloadFormat {
	return slices.DeleteFunc(slices.Clone(downloadFormats), func(f *downloadFormat) bool {
		return !slices.Contains(f.routes, route)
	})
}

// downloadNames returns the values of the parameter f that download the selected features.
func downloadNames() (names []string) {
	for _, f := range downloadsOf(routeItems) {
		names = append(names, f.name)
	}
	return names
}

// editionFileNames returns the names of the files of a layer's edition.
func editionFileNames(id string) (names []string) {
	for _, f := range downloadsOf(routeFile) {
		names = append(names, id+f.extension)
	}
	return names
}

// enclosure returns the link to a download in this format.
func (f *downloadFormat) enclosure(href string) link {
	return link{Href: href, Rel: "enclosure", Type: f.mediaType, Title: "Download as " + f.title}
}

// latestVersion returns the link from an error about an earlier file to the current one.
func (f *downloadFormat) latestVersion(href string) link {
	return link{Href: href, Rel: "latest-version", Type: f.mediaType, Title: "Current file"}
}
