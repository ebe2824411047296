package ogc

import (
	"cmp"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

type landing struct {
	Title       string    `json:"title"`
	Description string    `json:"description"`
	Attribution string    `json:"attribution,omitempty"`
	Contacts    []contact `json:"contacts,omitempty"`
	Links       []link    `json:"links"`
}

type conformance struct {
	ConformsTo []string `json:"conformsTo"`
}

type collections struct {
	Links       []link       `json:"links"`
	Collections []collection `json:"collections"`
	// NumberMatched is set if the list is a part of the collections.
	NumberMatched *int `json:"numberMatched,omitempty"`
}

type collection struct {
	ID          string    `json:"id"`
	Title       string    `json:"title"`
	Description string    `json:"description,omitempty"`
	Attribution string    `json:"attribution,omitempty"`
	License     string    `json:"license,omitempty"`
	Keywords    []string  `json:"keywords,omitempty"`
	Contacts    []contact `json:"contacts,omitempty"`
	Updated     time.Time `json:"updated,omitzero"`
	Links       []link    `json:"links"`
	Extent      *extent   `json:"extent,omitempty"`
	ItemType    string    `json:"itemType"`
	CRS         []string  `json:"crs"`
	StorageCRS  string    `json:"storageCrs"`
}

// gregorian is the temporal reference system of OGC API - Features (OGC 17-069r4, 7.13).
const gregorian = "http://www.opengis.net/def/uom/ISO-8601/0/Gregorian"

type extent struct {
	Spatial  spatial   `json:"spatial,omitzero"`
	Temporal *temporal `json:"temporal,omitempty"`
}

type temporal struct {
	Interval [][]*string `json:"interval"`
	TRS      string      `json:"trs"`
}

type spatial struct {
	BBox [][]float64 `json:"bbox"`
	CRS  string      `json:"crs"`
}

func (x *exchange) landingDocument() landing {
	about := x.about()
	base := x.base
	info := about.Info.OrZero()
	own := []link{
		{Href: base, Rel: "self", Type: typeJSON, Title: "This document"},
		{Href: base + "/api", Rel: "service-desc", Type: typeOpenAPI, Title: "API definition"},
		{Href: base + "/conformance", Rel: "conformance", Type: typeJSON, Title: "Conformance classes"},
		{Href: base + "/collections", Rel: "data", Type: typeJSON, Title: "Collections"},
		{Href: base + "/tileMatrixSets", Rel: relTilingSchemes, Type: typeJSON, Title: "Tile matrix sets"},
	}
	return landing{
		Title:       x.catalogTitle(),
		Description: cmp.Or(about.Description, "Features of the environment "+x.documents.catalog.Environment()+" over OGC API - Features."),
		Attribution: attributionOf(about.Terms),
		Contacts:    contactsOf(info.Contact),
		Links:       slices.Concat(own, licenseLinks(about.Terms.License), publisherLinks(info.Links), x.languageLinks(base)),
	}
}

func conformanceDocument() conformance {
	const classes = "http://www.opengis.net/spec/ogcapi-features-1/1.0/conf/"
	const filters = "http://www.opengis.net/spec/ogcapi-features-3/1.0/conf/"
	const cql2 = "http://www.opengis.net/spec/cql2/1.0/conf/"
	const schemas = "http://www.opengis.net/spec/ogcapi-features-5/1.0/conf/"
	const commonSchemas = "http://www.opengis.net/spec/ogcapi-common-3/1.0/conf/"
	const tiles = "http://www.opengis.net/spec/ogcapi-tiles-1/1.0/conf/"
	const sorting = "http://www.opengis.net/spec/ogcapi-features-8/1.0/conf/"
	return conformance{ConformsTo: []string{
		classes + "core", classes + "oas30", classes + "geojson",
		"http://www.opengis.net/spec/ogcapi-features-2/1.0/conf/crs",
		filters + "queryables", filters + "queryables-query-parameters", filters + "filter", filters + "features-filter",
		cql2 + "cql2-text", cql2 + "cql2-json", cql2 + "basic-cql2", cql2 + "advanced-comparison-operators", cql2 + "case-insensitive-comparison", cql2 + "basic-spatial-functions",
		cql2 + "basic-spatial-operators", // its name in drafts, which QGIS looked for until 2025
		commonSchemas + "schemas", commonSchemas + "advanced-property-roles", commonSchemas + "returnables-and-receivables",
		commonSchemas + "queryables", commonSchemas + "sortables",
		// Their names in drafts, which QGIS looks for.
		schemas + "schemas", schemas + "core-roles-features", schemas + "advanced-property-roles", schemas + "returnables-and-receivables", schemas + "queryables", schemas + "sortables",
		sorting + "sorting", sorting + "features-sorting",
		tiles + "core", tiles + "tileset", tiles + "tilesets-list", tiles + "geodata-tilesets", tiles + "mvt", tiles + "oas30",
	}}
}

func (x *exchange) collectionsDocument(layers []*registry.Layer) collections {
	at := x.base + "/collections"
	document := collections{
		Links:       []link{{Href: at, Rel: "self", Type: typeJSON, Title: "This document"}},
		Collections: make([]collection, 0, len(layers)),
	}
	if about := x.about(); about.Info != nil {
		document.Links = slices.Concat(document.Links, licenseLinks(about.Terms.License), publisherLinks(about.Info.Links))
	}
	for _, layer := range layers {
		document.Collections = append(document.Collections, x.collectionDocument(layer))
	}
	return document
}

// collectionPage returns the document of a collection at its own URL.
func (x *exchange) collectionPage(served *registry.Layer) collection {
	document := x.collectionDocument(served)
	document.Links = append(document.Links, x.languageLinks(collectionURL(x.base, document.ID))...)
	return document
}

func (x *exchange) collectionDocument(served *registry.Layer) collection {
	layer := x.localized(served.Definition())
	at := collectionURL(x.base, layer.ID)
	offered, storage := offeredSystems(x.r.Context(), served)
	document := collection{
		ID: layer.ID, Title: titleOf(layer), Description: layer.Description, Keywords: layer.Keywords(), ItemType: "feature", Updated: updatedOf(served),
		CRS: offered, StorageCRS: storage, Attribution: attributionOf(layer.Terms), License: layer.Terms.License.Name,
		Contacts: contactsOf(layer.Info.Contact), Extent: extentOf(served),
		Links: []link{
			{Href: at, Rel: "self", Type: typeJSON, Title: "This collection"},
			{Href: at + "/items", Rel: "items", Type: typeGeoJSON, Title: titleOf(layer)},
			{Href: at + "/items?f=json", Rel: "items", Type: typeJSON, Title: titleOf(layer)},
		},
	}
	document.Links = slices.Concat(document.Links, x.enclosures(served), []link{
		{Href: at + "/tiles", Rel: relVectorTiles, Type: typeJSON, Title: "Vector tiles"},
		{Href: at + "/queryables", Rel: relQueryables, Type: typeSchema, Title: "Queryables"},
		{Href: at + "/sortables", Rel: relSortables, Type: typeSchema, Title: "Sortables"},
		{Href: at + "/schema", Rel: relSchema, Type: typeSchema, Title: "Schema"},
		{Href: at + "/schema/feature", Rel: relDescribedBy, Type: typeSchema, Title: "Schema of a feature in GeoJSON"},
	}, licenseLinks(layer.Terms.License), publisherLinks(x.withCatalogTerms(layer.Links())))
	return document
}

// enclosures returns the links to a layer's downloads, beginning with the files of its edition.
func (x *exchange) enclosures(layer *registry.Layer) []link {
	links := x.fileLinks(layer)
	for _, f := range downloadsOf(routeItems) {
		download := f.enclosure(collectionURL(x.base, layer.Definition().ID) + "/items?f=" + f.name)
		if slices.ContainsFunc(links, func(l link) bool { return l.Title == download.Title }) {
			download.Title += ", generated for each request"
		}
		links = append(links, download)
	}
	return links
}

// extentOf returns the known extent of a layer, or nil.
func extentOf(layer *registry.Layer) *extent {
	var e extent
	box := boxOf(layer)
	if box != nil {
		e.Spatial = spatial{BBox: [][]float64{box}, CRS: crs84}
	}
	if intervals := intervalsOf(layer); len(intervals) > 0 {
		e.Temporal = &temporal{Interval: intervals, TRS: gregorian}
	}
	timeAlone := e.Temporal != nil && layer.Definition().Time != nil // a layer with a filter has no box
	if box == nil && !timeAlone {
		return nil
	}
	return &e
}

// intervalsOf returns the temporal extent of a layer: the one in its configuration, otherwise that of its time columns.
func intervalsOf(layer *registry.Layer) [][]*string {
	from, to := layer.Period()
	if from.IsZero() && to.IsZero() {
		return layer.Definition().Intervals()
	}
	text := func(at time.Time) *string {
		if at.IsZero() {
			return nil
		}
		return new(at.Format(time.RFC3339Nano))
	}
	return [][]*string{{text(from), text(to)}}
}

// updatedOf returns when a layer last changed. It is zero for data outside the repository, which change without a deployment.
func updatedOf(layer *registry.Layer) time.Time {
	if !layer.Committed() {
		return time.Time{}
	}
	return layer.Updated()
}

// boxOf returns the extent of a layer: the one in its configuration, otherwise the one that its data source reports,
// otherwise nil.
func boxOf(layer *registry.Layer) []float64 {
	if written := layer.Definition().BBox; len(written) > 0 {
		return written
	}
	if found := layer.Extent(); found != nil {
		return []float64{found.MinX, found.MinY, found.MaxX, found.MaxY}
	}
	return nil
}
