package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
)

// shapeRequest is a request to the OGC API, with the statement that does the same job in PostGIS.
type shapeRequest struct {
	name string
	// path follows the collection's URL.
	path string
	// sql is empty if PostGIS has no such job.
	sql string
	// counts means that sql returns the number of matches, which the response must have too.
	counts bool
	// whole names the request that has all columns, if this one has fewer.
	whole string
	// suffix selects another layer than the one that publishes all columns.
	suffix string
	// isPolygonFilter means that the shape's filterLimit applies.
	isPolygonFilter bool
}

// shapeRequests returns all requests. Their filters differ for each turn, because a node caches counts and tiles.
func shapeRequests(turn int, columns []string, srid int) []shapeRequest {
	shift := float64(turn) / 1e5
	selectIn := func(epsg int, format string) string {
		return fmt.Sprintf("SELECT %s(ST_Transform(geometry, %d)), %s FROM %s", format, epsg, strings.Join(columns, ", "), shapeTable)
	}
	const firstPage = " ORDER BY ogc_fid LIMIT 1000"
	filter := func(name, cql, sql string) shapeRequest {
		// Like the statement, the response has no geometries.
		path := "/items?limit=10&skipGeometry=true&properties=name&filter=" + url.QueryEscape(cql)
		return shapeRequest{name: name, path: path, sql: "SELECT count(*) FROM " + shapeTable + " WHERE " + sql, counts: true}
	}
	meets := func(name, area string) shapeRequest {
		sql := fmt.Sprintf("ST_Intersects(geometry, ST_Transform('SRID=4326;%s'::geometry, %d))", area, srid)
		request := filter(name, "S_INTERSECTS(geometry,"+area+")", sql)
		request.counts = srid == 4326 // a side is straight in only one CRS
		return request
	}
	district := func(vertices int) shapeRequest {
		request := meets(fmt.Sprint("polygon-", vertices), "POLYGON(("+ring("%.5f %.5f", vertices, 7.05+shift, 50.05, 0.04)+"))")
		request.isPolygonFilter = true
		return request
	}
	var islands, terms []string
	for i := range 100 {
		x, y, width := gridPosition(i, 100)
		islands = append(islands, "(("+ring("%.5f %.5f", 12, x+shift, y, 0.3*width)+"))")
		terms = append(terms, fmt.Sprintf("%s LIKE '%%q%d-%d%%'", textColumn(columns, i), turn, i))
	}
	word := fmt.Sprintf("'%%sur%d%%'", turn)
	last := columns[len(columns)-1]
	other := fmt.Sprintf("name <> 'turn %d'", turn)
	const tile = `SELECT ST_AsMVT(t) FROM (SELECT ST_AsMVTGeom(ST_Transform(geometry, 3857), ST_TileEnvelope(11, 1064, 694)), %s FROM %s
		WHERE geometry && ST_Transform(ST_TileEnvelope(11, 1064, 694), %d) AND %s) t`
	return []shapeRequest{
		{name: "page", path: "/items?limit=1000", sql: selectIn(4326, "ST_AsGeoJSON") + firstPage},
		{name: "page-of-last-column", path: "/items?limit=1000&properties=" + last, whole: "page"},
		{name: "page-of-half", path: "/items?limit=1000", suffix: halfSuffix, whole: "page"},
		{name: "page-in-3857", path: "/items?limit=1000&crs=http://www.opengis.net/def/crs/EPSG/0/3857", sql: selectIn(3857, "ST_AsGeoJSON") + firstPage},
		{name: "sorted-page", path: "/items?limit=100&sortby=-name", sql: selectIn(4326, "ST_AsGeoJSON") + " ORDER BY name DESC, ogc_fid LIMIT 100"},
		{name: "portal", path: "/items?f=html"},
		meets("point", fmt.Sprintf("POINT(%.5f 50.025)", 7.025+shift)),
		district(200),
		district(2000),
		meets("islands", "MULTIPOLYGON("+strings.Join(islands, ",")+")"),
		filter("search", "text LIKE "+word, "text LIKE "+word),
		filter("search-ignoring-case", "CASEI(text) LIKE CASEI("+word+")", "text ILIKE "+word),
		filter("search-with-100-terms", strings.Join(terms, " OR "), strings.Join(terms, " OR ")),
		{name: "tile", path: "/tiles/WebMercatorQuad/11/694/1064?filter=" + url.QueryEscape(other), sql: fmt.Sprintf(tile, strings.Join(columns, ", "), shapeTable, srid, other)},
		{name: "csv", path: "/items?f=csv", sql: selectIn(4326, "ST_AsText")},
		{name: "csv-of-half", path: "/items?f=csv", suffix: halfSuffix, whole: "csv"},
		{name: "geopackage", path: "/items?f=gpkg"},
	}
}

// textColumn returns one of the columns with strings. In a wide table, that is every third of the further columns.
func textColumn(columns []string, i int) string {
	const own = 3 // id, name and text
	if further := len(columns) - own; further > 0 {
		return columns[own+(3*i+2)%further]
	}
	return "name"
}

// timeRequests sends each request to each layer, in turns with PostGIS.
func (r *shapeRun) timeRequests(ctx context.Context) error {
	columns := []string{"name", "text"}
	srid := 4326
	if r.hasPeers() {
		var err error
		columns, err = r.columnNames(ctx)
		if err != nil {
			return err
		}
		if err := r.admin.QueryRow(ctx, "SELECT ST_SRID(geometry) FROM "+shapeTable).Scan(&srid); err != nil {
			return err
		}
	}
	var turns [][]shapeRequest
	for turn := range (r.rounds + 1) * maxRepeats {
		turns = append(turns, shapeRequests(turn, columns, srid))
	}
	for i, request := range turns[0] {
		if request.suffix != "" && !r.hasPeers() {
			continue
		}
		for round := range r.rounds + 1 {
			var variants []shapeRequest
			for _, turn := range turns[round*maxRepeats:][:maxRepeats] {
				variants = append(variants, turn[i])
			}
			if err := r.timeRequest(ctx, variants, round == 0); err != nil {
				return fmt.Errorf("%s: %w", request.name, err)
			}
		}
	}
	return nil
}

const (
	// A cheap request is repeated, up to maxRepeats times, until that has taken minSample.
	maxRepeats = 20
	minSample  = 30 * time.Millisecond
)

// timeRequest measures one round of a request. A warm-up builds the column indexes and checks the results, and is not recorded.
func (r *shapeRun) timeRequest(ctx context.Context, variants []shapeRequest, isWarmUp bool) error {
	request := variants[0]
	hasPeer := request.sql != "" && r.hasPeers()
	var body bytes.Buffer
	send := func(layer string) func(shapeRequest) error {
		return func(one shapeRequest) error {
			_, _, err := fetchInto(ctx, &body, http.DefaultClient, r.node.Nodes[0], "/ogc/collections/"+layer+one.suffix+one.path)
			return err
		}
	}
	if isWarmUp {
		for _, layer := range r.layerIDs() {
			if err := send(layer)(request); err != nil {
				return err
			}
			if err := r.checkCount(ctx, request, body.Bytes()); err != nil {
				return fmt.Errorf("%s: %w", layer, err)
			}
		}
		return awaitColumns(ctx, r.node.Nodes[0])
	}
	if hasPeer {
		cost, err := r.costOfEach(variants, func(one shapeRequest) error {
			_, err := r.admin.Exec(ctx, one.sql, pgx.QueryExecModeSimpleProtocol)
			return err
		})
		if err != nil {
			return err
		}
		r.record(peerPrefix+request.name, cost)
	}
	for _, layer := range r.layerIDs() {
		cost, err := r.costOfEach(variants, send(layer))
		if err != nil {
			return err
		}
		r.record("ogc/"+layer+"/"+request.name, cost, r.referencesOf(request, layer)...)
	}
	return nil
}

// referencesOf returns the jobs with which a request to a layer is compared.
func (r *shapeRun) referencesOf(request shapeRequest, layer string) []reference {
	switch {
	case request.whole != "":
		return []reference{{"all-columns", "ogc/" + layer + "/" + request.whole, atMost(fewerColumnsLimit)}}
	case !r.hasPeers():
		return nil
	case request.name == "geopackage":
		return []reference{{"ogr2ogr", peerPrefix + "convert", parity()}}
	case request.sql == "":
		return nil
	case request.isPolygonFilter && r.shape.filterLimit > 0 && layer != liveLayer: // PostGIS itself filters a live table
		return []reference{{"postgis", peerPrefix + request.name, atMost(r.shape.filterLimit)}}
	}
	return []reference{{"postgis", peerPrefix + request.name, parity()}}
}

// costOfEach returns the average cost of some variants of a request.
func (r *shapeRun) costOfEach(variants []shapeRequest, send func(shapeRequest) error) (meteredRun, error) {
	sent := 0
	cost, err := r.costOf(func() error {
		for begun := time.Now(); sent < len(variants) && time.Since(begun) < minSample; sent++ {
			if err := send(variants[sent]); err != nil {
				return err
			}
		}
		return nil
	})
	cost.cpu /= float64(sent)
	return cost, err
}

// checkCount compares the number of matches in a response with that of PostGIS. A large live table is not counted.
func (r *shapeRun) checkCount(ctx context.Context, request shapeRequest, response []byte) error {
	if !request.counts || !r.hasPeers() {
		return nil
	}
	var page struct{ NumberMatched *int }
	if err := json.Unmarshal(response, &page); err != nil || page.NumberMatched == nil {
		return err
	}
	var want int
	if err := r.admin.QueryRow(ctx, request.sql).Scan(&want); err != nil {
		return err
	}
	if *page.NumberMatched != want {
		return fmt.Errorf("%w: %d features match, and in PostGIS %d", errAnswer, *page.NumberMatched, want)
	}
	return nil
}
