//go:build system

package captures

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/seed"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// crossingShapes lie around a centre, in units of 100 km. That is a pole, or a place on the antimeridian.
var crossingShapes = []string{
	"POLYGON((-2 -2,2 -2,2 2,-2 2,-2 -2))",
	"POLYGON((-7 -6,-6 7,7 6,6 -7,-7 -6),(-3 -2,3 -3,2 3,-2 2,-3 -2),(-1 4,1 4,1 5,-1 5,-1 4),(-1 -4,1 -4,1 -5,-1 -5,-1 -4),(4 -1,5 -1,5 1,4 1,4 -1))",
	"POLYGON((-1 -1,2 -1,2 -4,-6 -4,-6 -6,4 -6,4 6,-6 6,-6 4,2 4,2 1,-1 1,-1 -1))", // it crosses the antimeridian three times
	"POLYGON((0 0,3 6,-7 5,0 0))",
	"POLYGON((0 0,5 1,5 5,-5 5,-5 -5,5 -5,5 -1,0 0))",
	"POLYGON((0 4,-4 0,0 -4,4 0,0 4))",
	"POLYGON((-5 0,5 0,1 -5,-5 0))",
	"MULTIPOLYGON(((-5 3,2 3,2 6,-5 6,-5 3)),((-2 -3,2 -3,2 -6,-2 -6,-2 -3)),((5 0,6 0,6 1,5 0)))",
	"LINESTRING(-6 1,6 0.5,5 -4,-5 -3,-4 6,3 5)",
	"LINESTRING(-5 -4,5 4)",
	"LINESTRING(0.01 0.01,0.02 0.02)",
	"GEOMETRYCOLLECTION(POLYGON((-6 -2,6 -2,1 -3,-6 -2)),POLYGON((-1 -1,1 -1,0 2,-1 -1)))",
}

// PostGIS decides in the table's own CRS, where there is neither an antimeridian nor a pole.
func TestProjectedShapesAreFoundWhereTheyLie(t *testing.T) {
	t.Parallel()
	centres := map[int]float64{3338: 55, 3832: -17, 2193: -41, 3031: -90, 6932: -90, 3413: 90, 3995: 90}
	m := newTwins(t)
	m.Must(os.MkdirAll(m.DataDirectory(), 0o700))
	var sources []string
	layers := "services:\n  - id: data\n    layers:\n"
	for srid, lat := range centres {
		table := fmt.Sprint("epsg", srid)
		piece := 10 // away from the poles, only edges that jump get more vertices, so the others must be short
		if math.Abs(lat) == 90 {
			piece = 10_000
		}
		m.SQL(fmt.Sprintf(`CREATE TABLE %[1]s AS SELECT n::integer,
			ST_Segmentize(ST_Translate(ST_Scale(ST_GeomFromText(wkt, %[2]d), 1e5, 1e5), ST_X(c), ST_Y(c)), %[5]d * 1000)::geometry(Geometry, %[2]d) AS geom
			FROM unnest(ARRAY['%[4]s']) WITH ORDINALITY s(wkt, n), ST_Transform(ST_Point(180, %[3]v, 4326), %[2]d) c;
			CREATE INDEX ON %[1]s USING gist (geom)`, table, srid, lat, strings.Join(crossingShapes, "','"), piece))
		add := func(kind, source string) {
			layers += fmt.Sprintf("      - { id: %s%d, title: Layer, datasource: %s, table: %s, geometryColumn: geom, geometryType: Geometry, idColumn: 'n', srid: %[2]d }\n",
				kind, srid, source, table)
		}
		add("table", "gis")
		for extension, kind := range map[string]string{"gpkg": "GeoPackage", "geojson": "GeoJSON"} {
			name := table + "." + extension
			path := filepath.Join(m.DataDirectory(), name)
			m.Must(exec.CommandContext(t.Context(), "ogr2ogr", path, m.OGRConnection(), table).Run())
			content, err := os.ReadFile(path)
			m.Must(err)
			m.Repo.Write("environments/common/data/"+name, string(content))
			sources = append(sources,
				fmt.Sprintf(`{"id": "git-%s%d", "type": %q, "path": "data/%s"}`, extension, srid, kind, name),
				fmt.Sprintf(`{"id": "node-%s%d", "type": %q, "connectionString": %q}`, extension, srid, kind, name))
			add("git-"+extension, fmt.Sprint("git-", extension, srid))
			add("node-"+extension, fmt.Sprint("node-", extension, srid))
		}
	}
	for environment, capture := range map[string]string{live: "", production: `, "capture": {}`} {
		m.Repo.Write("environments/"+environment+"/datasources.json", fmt.Sprintf(
			`{"datasources": [{"id": "gis", "type": "PostgreSQL", "connectionString": %q%s}, %s]}`, m.Connection(), capture, strings.Join(sources, ",")))
	}
	m.Repo.Write("environments/common/layers/all.yaml", layers)
	m.Start()

	conn, err := pgx.Connect(t.Context(), m.Database.URL(postgres.Admin, postgres.AdminPassword, "postgres"))
	m.Must(err)
	defer conn.Close(t.Context())
	for srid, lat := range centres {
		random := rand.New(rand.NewPCG(seed.Get(t), uint64(srid)))
		c := placeCheck{scenario: m, conn: conn, srid: srid}
		for range 60 {
			west := math.Remainder(165+30*random.Float64(), 360)
			south := lat - 8 + 16*random.Float64()
			if math.Abs(lat) == 90 {
				west = 360*random.Float64() - 180
				south = math.Copysign(82+7.5*random.Float64(), lat)
			}
			c.checkBox(west, south, min(180, west+2*random.Float64()), south+0.5*random.Float64())
			if math.Abs(south) < 85 {
				c.checkTile(west, south)
			}
		}
		if math.Abs(lat) < 90 {
			c.compare(fmt.Sprintf("/items?bbox=10,%v,15,%v", lat-5, lat+5), nil, nil)
		}
		if c.matches < 20 {
			t.Errorf("EPSG:%d: the boxes meet only %d shapes", srid, c.matches)
		}
		c.checkExtents(lat)
		if srid == 3031 { // a box in the layer's own CRS, with the pole between the points that are sampled
			if got := c.ids(production, "git-gpkg3031", "/items?limit=100&bbox=-1150000,-1150000,1250000,1250000&bbox-crs="+epsg+"3031"); len(got) != len(crossingShapes) {
				t.Errorf("a box around all shapes has only %v", got)
			}
		}
	}
}

// placeCheck compares all layers that have the shapes of one table with PostGIS.
type placeCheck struct {
	*scenario

	conn          *pgx.Conn
	srid, matches int
}

// layers returns the environment and the id of each layer.
func (c *placeCheck) layers() (layers [][2]string) {
	for _, kind := range []string{"table", "git-gpkg", "git-geojson", "node-gpkg", "node-geojson"} {
		if c.srid == 3338 && strings.HasPrefix(kind, "node") {
			continue // files on the nodes have no datum shift for the Aleutians
		}
		layers = append(layers, [2]string{production, fmt.Sprint(kind, c.srid)})
	}
	return append(layers, [2]string{live, layers[0][1]})
}

// within returns the shapes that meet an area, after it has grown by some metres.
func (c *placeCheck) within(area string, metres int) (ids []int) {
	const query = "SELECT ARRAY(SELECT n FROM epsg%[1]d WHERE ST_DWithin(geom, ST_Buffer(ST_Transform(%[2]s, %[1]d), %[3]d), 0))"
	c.Must(c.conn.QueryRow(c.T.Context(), fmt.Sprintf(query, c.srid, area, metres)).Scan(&ids))
	return ids
}

func (c *placeCheck) checkBox(west, south, east, north float64) {
	const slack = 200
	box := fmt.Sprintf("%f,%f,%f,%f", west, south, east, north)
	area := "ST_Segmentize(ST_MakeEnvelope(" + box + ", 4326), 0.1)"
	c.compare("/items?limit=100&bbox="+box, c.within(area, -slack), c.within(area, slack))
}

func (c *placeCheck) checkTile(lon, lat float64) {
	// a tile has a margin
	const (
		zoom  = 7
		count = 1 << 7
		slack = 10_000
	)
	column := int((lon + 180) / 360 * count)
	row := int((1 - math.Asinh(math.Tan(lat*math.Pi/180))/math.Pi) / 2 * count)
	area := fmt.Sprintf("ST_Segmentize(ST_TileEnvelope(%d, %d, %d), 10000)", zoom, column, row)
	c.compare(fmt.Sprintf("/tiles/WebMercatorQuad/%d/%d/%d", zoom, row, column), c.within(area, -slack/5), c.within(area, slack))
}

func (c *placeCheck) compare(question string, required, allowed []int) {
	c.matches += len(required)
	exceeds := func(some, all []int) bool {
		return slices.ContainsFunc(some, func(id int) bool { return !slices.Contains(all, id) })
	}
	for _, layer := range c.layers() {
		if got := c.ids(layer[0], layer[1], question); exceeds(required, got) || exceeds(got, allowed) {
			c.T.Errorf("%s%s has %v; PostGIS finds %v, and nearby %v", layer, question, got, required, allowed)
		}
	}
}

func (c *placeCheck) ids(environment, layer, question string) (ids []int) {
	if strings.HasPrefix(question, "/items") {
		for _, f := range c.answer(environment, layer, question).(map[string]any)["features"].([]any) {
			ids = append(ids, int(f.(map[string]any)["id"].(float64)))
		}
		return ids
	}
	r, err := c.Nodes[0].Get(c.T.Context(), "/environments/"+environment+"/ogc/collections/"+layer+question)
	c.Must(err)
	for _, f := range tiles.Decode(c.T, r.Body).Features {
		ids = append(ids, int(f.ID))
	}
	return ids
}

func (c *placeCheck) checkExtents(lat float64) {
	for _, layer := range c.layers() {
		extent := c.answer(layer[0], layer[1], "").(map[string]any)["extent"].(map[string]any)
		box := extent["spatial"].(map[string]any)["bbox"].([]any)[0].([]any)
		// around a pole
		west := 180.0
		east := 180.0
		if math.Abs(lat) < 90 {
			west = -175
			east = -175
			if box[0].(float64) < 160 || box[2].(float64) > -160 {
				c.T.Errorf("the extent of %s is %v, want a narrow one across the antimeridian", layer, box)
			}
		}
		for i, least := range []float64{west, -lat, east, lat} {
			if outwards := box[i].(float64) * float64(i/2*2-1); outwards < least-0.001 {
				c.T.Errorf("the extent of %s is %v", layer, box)
			}
		}
	}
}
