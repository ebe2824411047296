//go:build system

package captures

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

const epsg = "http://www.opengis.net/def/crs/EPSG/0/"

// nationalCRS is a CRS with a place in its area.
type nationalCRS struct {
	code     int
	lon, lat float64
	// northFirst is the order of its axes in the EPSG dataset.
	northFirst bool
}

func nationalCRSs() []nationalCRS {
	return []nationalCRS{
		{2056, 8.2, 46.8, false},     // Switzerland
		{21781, 7.4, 46.9, false},    // Switzerland, LV03
		{31467, 9.2, 48.8, true},     // Germany, with a datum grid
		{25832, 9.9, 53.5, false},    // Germany
		{27700, -1.5, 52.5, false},   // Great Britain
		{29902, -7.9, 53.4, false},   // Ireland
		{28992, 5.4, 52.1, false},    // the Netherlands
		{31370, 4.4, 50.8, false},    // Belgium
		{2154, 2.3, 48.8, false},     // France
		{27572, 2.4, 46.8, false},    // France, NTF
		{31256, 16.3, 48.2, true},    // Austria
		{5514, 14.4, 50.1, false},    // Czechia
		{2180, 19.4, 52.1, true},     // Poland
		{23700, 19.1, 47.5, false},   // Hungary
		{3006, 15.2, 59.3, true},     // Sweden
		{2100, 23.7, 38.0, false},    // Greece
		{27200, 174.8, -41.2, false}, // New Zealand, with a projection that only the database knows
		{2193, 172.6, -43.5, true},   // New Zealand
		{2263, -73.9, 40.7, false},   // New York, in feet
		{4267, -98.5, 39.8, true},    // the United States, in degrees
	}
}

// newTwins starts with two environments, of which one serves live what production captures.
func newTwins(t *testing.T) *scenario {
	m := newScenario(t, harness.Options{
		Nodes: 1, Environments: []string{live, production}, Policies: map[string]harness.Section{live: unattended(), production: unattended()},
	})
	m.liveSource(live)
	return m
}

func (m *scenario) liveSource(environment string) {
	m.Repo.Write("environments/"+environment+"/datasources.json", fmt.Sprintf(
		`{"datasources": [{"id": "gis", "type": "PostgreSQL", "connectionString": %q}]}`, m.Connection()))
}

// defineAll writes layers, given the rest of their definitions by id.
func (m *scenario) defineAll(layers map[string]string) {
	text := "services:\n  - id: data\n    layers:\n"
	for _, id := range slices.Sorted(maps.Keys(layers)) {
		text += fmt.Sprintf("      - { id: %s, title: Layer, datasource: gis, geometryColumn: geom, %s }\n", id, layers[id])
	}
	m.Repo.Write("environments/common/layers/all.yaml", text)
}

// createPoints creates a table of 40 points from west to east, of which every second has a height.
func (m *scenario) createPoints(table string, crs nationalCRS) {
	m.SQL(fmt.Sprintf(`CREATE TABLE %[1]s (id integer PRIMARY KEY, geom geometry);
		INSERT INTO %[1]s SELECT i, CASE i %% 2 WHEN 0 THEN ST_Force3D(p, 1500.25) ELSE p END
		FROM generate_series(1, 40) i, ST_Transform(ST_Point(%[3]v + i / 300.0, %[4]v + i / 700.0, 4326), %[2]d) p`,
		table, crs.code, crs.lon, crs.lat))
}

// storedPositions returns the coordinates of a table's points, in the order of their ids and of the CRS's axes.
func (m *scenario) storedPositions(table string, crs nationalCRS) [][]float64 {
	m.T.Helper()
	ctx := m.T.Context()
	conn, err := pgx.Connect(ctx, m.Database.URL(postgres.Admin, postgres.AdminPassword, "postgres"))
	m.Must(err)
	defer conn.Close(ctx)
	axes := "ST_X(geom), ST_Y(geom)"
	if crs.northFirst {
		axes = "ST_Y(geom), ST_X(geom)"
	}
	rows, err := conn.Query(ctx, "SELECT array_remove(ARRAY["+axes+", ST_Z(geom)], NULL) FROM "+table+" ORDER BY id")
	m.Must(err)
	positions, err := pgx.CollectRows(rows, pgx.RowTo[[]float64])
	m.Must(err)
	return positions
}

// positions returns the coordinates of a point, or of the points of a page or a download.
func (m *scenario) positions(environment, layer, question string) (found [][]float64) {
	m.T.Helper()
	type feature struct {
		Geometry struct{ Coordinates []float64 }
	}
	var document struct {
		feature

		Features []feature
	}
	r, err := m.Nodes[0].Get(m.T.Context(), "/environments/"+environment+"/ogc/collections/"+layer+question)
	m.Must(err)
	if r.Code != http.StatusOK {
		m.T.Fatalf("%s%s answers %d: %s", layer, question, r.Code, r.Body)
	}
	m.Must(json.Unmarshal(r.Body, &document))
	if document.Features == nil {
		return [][]float64{document.Geometry.Coordinates}
	}
	for _, f := range document.Features {
		found = append(found, f.Geometry.Coordinates)
	}
	return found
}

// wantPositions allows for the nine decimals of GeoJSON, and the precision of a float64.
func (m *scenario) wantPositions(layer, question string, want [][]float64) {
	m.T.Helper()
	if diff := cmp.Diff(want, m.positions(production, layer, question), cmpopts.EquateApprox(0, 2e-9)); diff != "" {
		m.T.Errorf("%s%s (-want +captured):\n%s", layer, question, diff)
	}
}

// storageCRS returns the one that a layer of production advertises, and whether it lists a CRS.
func (m *scenario) storageCRS(layer string, code int) (storage string, listed bool) {
	m.T.Helper()
	document := m.answer(production, layer, "").(map[string]any)
	return document["storageCrs"].(string), slices.Contains(document["crs"].([]any), any(fmt.Sprint(epsg, code)))
}

func TestCaptureReturnsTheTablesOwnCoordinates(t *testing.T) {
	t.Parallel()
	m := newTwins(t)
	layers := map[string]string{}
	for _, crs := range nationalCRSs() {
		name := fmt.Sprint("epsg", crs.code)
		m.createPoints(name, crs)
		layers[name] = fmt.Sprintf("table: %s, geometryType: Point, srid: %d", name, crs.code)
	}
	m.defineAll(layers)
	m.Start()

	for _, crs := range nationalCRSs() {
		name := fmt.Sprint("epsg", crs.code)
		own := fmt.Sprint(epsg, crs.code)
		if storage, listed := m.storageCRS(name, crs.code); storage != own || !listed {
			t.Errorf("%s has the storageCrs %s; listed: %t", name, storage, listed)
		}
		stored := m.storedPositions(name, crs)
		m.wantPositions(name, "/items?limit=100&crs="+own, stored)
		m.wantPositions(name, "/items/2?crs="+own, stored[1:2])
		m.wantPositions(name, "/items?limit=100", m.positions(live, name, "/items?limit=100"))

		// The edges of this box are so close to the points 10 and 30 that any conversion would lose one.
		const margin = 1e-8
		from := stored[9]
		to := stored[29]
		box := fmt.Sprintf("%.9f,%.9f,%.9f,%.9f",
			min(from[0], to[0])-margin, min(from[1], to[1])-margin, max(from[0], to[0])+margin, max(from[1], to[1])+margin)
		page := "/items?limit=100&crs=" + own
		m.wantPositions(name, page+"&bbox-crs="+own+"&bbox="+box, stored[9:30])
		m.wantPositions(name, page+"&bbox-crs="+own+"&bbox="+box+"&filter=id%3D10", stored[9:10])
		filtered := page + "&filter-crs=" + own + "&filter="
		m.wantPositions(name, filtered+url.QueryEscape("S_INTERSECTS(geom, BBOX("+box+"))"), stored[9:30])
		m.wantPositions(name, filtered+url.QueryEscape("NOT S_INTERSECTS(geom, BBOX("+box+"))"), slices.Concat(stored[:9], stored[30:]))

		download := "/ogc/collections/" + name + "/items?f=csv&crs=" + own
		want, err := m.Nodes[0].Get(t.Context(), "/environments/"+live+download)
		m.Must(err)
		got, err := m.Nodes[0].Get(t.Context(), "/environments/"+production+download)
		m.Must(err)
		if got.Code != http.StatusOK || string(got.Body) != string(want.Body) {
			t.Errorf("the download of %s is\n%s\nwant\n%s", name, got.Body, want.Body)
		}
	}
}
