package ogc

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// crs84 is WGS 84 with longitude before latitude: the default of OGC API - Features, and the system of GeoJSON.
const crs84 = "http://www.opengis.net/def/crs/OGC/1.3/CRS84"

// epsgPrefix is the beginning of the identifiers of EPSG systems.
const epsgPrefix = "http://www.opengis.net/def/crs/EPSG/0/"

// declaredCodes returns the EPSG codes of a layer's CRSs: the two that every source knows, the layer's own, and those that it
// adds.
func declaredCodes(layer *model.Layer) []int {
	codes := []int{geo.WGS84, geo.WebMercator}
	if layer.SRID > 0 && !slices.Contains(codes, layer.SRID) {
		codes = append(codes, layer.SRID)
	}
	additional, _ := projection.AdditionalCRS(layer)
	return append(codes, additional...)
}

// systems returns the identifiers of the CRSs that a layer declares, beginning with the default.
func systems(layer *model.Layer) []string { return identifiers(declaredCodes(layer)) }

func identifiers(codes []int) []string {
	list := []string{crs84}
	for _, code := range codes {
		list = append(list, epsgPrefix+strconv.Itoa(code))
	}
	return list
}

// offeredSystems returns those of a layer's CRSs that its source supports, and the storage CRS among them. For a layer in
// WGS 84 that is CRS84, because the longitude is stored first.
func offeredSystems(ctx context.Context, served *registry.Layer) (offered []string, storage string) {
	layer := served.Definition()
	codes := slices.DeleteFunc(declaredCodes(layer), func(code int) bool { return !served.SupportsCRS(ctx, code) })
	if layer.SRID == geo.WGS84 || !slices.Contains(codes, layer.SRID) {
		return identifiers(codes), crs84
	}
	return identifiers(codes), epsgPrefix + strconv.Itoa(layer.SRID)
}

// system is a reference system that a request names.
type system struct {
	uri string
	crs geo.CRS
}

// systemParameter reads crs, bbox-crs or filter-crs: one of the layer's systems, or CRS84 if the parameter is missing
// (/req/crs/fc-crs-valid-value, /req/crs/fc-crs-default-value and the same of bbox-crs).
func systemParameter(p params, name string, layer *model.Layer) (system, error) {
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
