package ogc

import (
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// crs84 is WGS 84 with longitude before latitude: the default of OGC API - Features, and the system of GeoJSON.
const crs84 = "http://www.opengis.net/def/crs/OGC/1.3/CRS84"

// epsgPrefix is the beginning of the identifiers of EPSG systems.
const epsgPrefix = "http://www.opengis.net/def/crs/EPSG/0/"

// systems returns the identifiers of the reference systems in which a layer can be read: the default, the two that
// every source knows, the layer's own, and those that it adds.
func systems(layer *catalog.Layer) []string {
	codes := []int{geo.WGS84, geo.WebMercator}
	if layer.SRID > 0 && !slices.Contains(codes, layer.SRID) {
		codes = append(codes, layer.SRID)
	}
	additional, _ := projection.AdditionalCRS(layer)
	list := []string{crs84}
	for _, code := range slices.Concat(codes, additional) {
		list = append(list, epsgPrefix+strconv.Itoa(code))
	}
	return list
}

// storageSystem returns the system in which a layer can be read without a transformation. For a layer in WGS 84 that is
// CRS84, because the longitude is stored first.
func storageSystem(layer *catalog.Layer) string {
	if layer.SRID <= 0 || layer.SRID == geo.WGS84 {
		return crs84
	}
	return epsgPrefix + strconv.Itoa(layer.SRID)
}

// system is a reference system that a request names.
type system struct {
	uri string
	crs geo.CRS
}

// systemParameter reads crs, bbox-crs or filter-crs: one of the layer's systems, or CRS84 if the parameter is missing
// (/req/crs/fc-crs-valid-value, /req/crs/fc-crs-default-value and the same of bbox-crs).
func systemParameter(p params, name string, layer *catalog.Layer) (system, error) {
	uri, given := p.lookup(name)
	if !given || uri == crs84 {
		return system{uri: crs84}, nil
	}
	if !slices.Contains(systems(layer), uri) {
		return system{}, badParameter(name, "one of the identifiers in the collection's list crs")
	}
	code, err := strconv.Atoi(strings.TrimPrefix(uri, epsgPrefix))
	if err != nil {
		return system{}, badParameter(name, "one of the identifiers in the collection's list crs")
	}
	return system{uri: uri, crs: geo.CRS{SRID: code, NorthFirst: northFirst(code)}}, nil
}

// contentCRS sets the header that names the reference system of the body (/req/crs/ogc-crs-header).
func (x *exchange) contentCRS(s system) { x.w.Header()["Content-Crs"] = []string{"<" + s.uri + ">"} }
