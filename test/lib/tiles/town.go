package tiles

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/encoding/ewkb"
)

// The centre of every town, as a share of the map from its north-western corner. It is a third into its tile at every zoom
// level from 7 on, so that no level has the town on a tile's border.
const (
	centreX = (67 + 1.0/3) / 128
	centreY = (44 + 1.0/3) / 128
)

// Town is a synthetic layer. The id of a feature is its index plus one.
type Town struct {
	Name         string
	GeometryType string
	paths        [][]orb.Point // in WGS 84
}

// TownSize returns the number of features for tests: HONUA_TEST_FEATURES, or 50,000.
func TownSize() int {
	count, _ := strconv.Atoi(os.Getenv("HONUA_TEST_FEATURES"))
	return cmp.Or(count, 50_000)
}

// Towns returns the kinds of dense layers, with about so many features.
func Towns(count int) []*Town {
	return []*Town{
		Parcels(count), parcels("uneven", count, 0.7), buildings(count), streets(count), Zones("zones", 200_000),
	}
}

// add adds a feature in metres from the centre. The town is rotated, so that nothing lines up with pixels.
func (t *Town) add(path ...orb.Point) {
	const (
		world     = 40_075_016.686
		precision = 1e7
	)
	sin, cos := math.Sincos(0.3)
	if t.GeometryType == "Polygon" {
		path = append(path, path[0])
	}
	degrees := make([]orb.Point, len(path))
	for i, p := range path {
		x := centreX + (p[0]*cos-p[1]*sin)/world
		y := centreY - (p[0]*sin+p[1]*cos)/world
		lon := x*360 - 180
		lat := math.Atan(math.Sinh(math.Pi*(1-2*y))) * 180 / math.Pi
		degrees[i] = orb.Point{math.Round(lon*precision) / precision, math.Round(lat*precision) / precision}
	}
	t.paths = append(t.paths, degrees)
}

// lattice returns the corners of about count irregular squares. Their widths are log-normal, with sigma as spread.
func lattice(count int, width, sigma float64) [][]orb.Point {
	random := rand.New(rand.NewPCG(1, 2))
	offsets := make([]float64, int(math.Ceil(math.Sqrt(float64(count))))+1)
	for i := 1; i < len(offsets); i++ {
		offsets[i] = offsets[i-1] + width*max(0.3, math.Exp(sigma*random.NormFloat64()))
	}
	half := offsets[len(offsets)-1] / 2
	corners := make([][]orb.Point, len(offsets))
	for row, y := range offsets {
		for _, x := range offsets {
			corners[row] = append(corners[row], orb.Point{x - half + random.Float64()*width/7, y - half + random.Float64()*width/7})
		}
	}
	return corners
}

// Parcels returns a square of parcels without gaps.
func Parcels(count int) *Town { return parcels("parcels", count, 0) }

func parcels(name string, count int, sigma float64) *Town {
	t := &Town{Name: name, GeometryType: "Polygon"}
	c := lattice(count, 35, sigma)
	for y := range len(c) - 1 {
		for x := range len(c) - 1 {
			t.add(c[y][x], c[y][x+1], c[y+1][x+1], c[y+1][x])
		}
	}
	return t
}

func buildings(count int) *Town {
	t := &Town{Name: "buildings", GeometryType: "Polygon"}
	random := rand.New(rand.NewPCG(3, 4))
	for _, row := range lattice(2*count, 40, 0) {
		for _, corner := range row {
			if random.IntN(2) == 0 {
				x := corner[0] + 8*random.Float64()
				y := corner[1] + 8*random.Float64()
				east := x + 10 + 15*random.Float64()
				north := y + 10 + 15*random.Float64()
				t.add(orb.Point{x, y}, orb.Point{east, y}, orb.Point{east, north}, orb.Point{x, north})
			}
		}
	}
	return t
}

// streets returns a feature between each two junctions, except for every twentieth row, which is one long road.
func streets(count int) *Town {
	t := &Town{Name: "streets", GeometryType: "LineString"}
	c := lattice(count*20/39, 100, 0)
	street := func(a, b orb.Point) { t.add(a, orb.Point{(a[0]+b[0])/2 + 5, (a[1]+b[1])/2 + 5}, b) }
	for y, row := range c {
		if y%20 == 0 {
			t.add(row...)
		}
		for x := range row {
			if x > 0 && y%20 != 0 {
				street(row[x-1], row[x])
			}
			if y > 0 {
				street(c[y-1][x], row[x])
			}
		}
	}
	return t
}

// Zones returns three polygons with winding borders. The first contains all within 3 km of the centre.
func Zones(name string, vertices int) *Town {
	t := &Town{Name: name, GeometryType: "Polygon"}
	for _, centre := range []orb.Point{{0, 0}, {11_000, 0}, {5500, -9600}} {
		ring := make([]orb.Point, vertices)
		for i := range ring {
			angle := 2 * math.Pi * float64(i) / float64(vertices)
			radius := 4400 + 700*math.Sin(7*angle) + 150*math.Sin(61*angle) + 20*math.Sin(701*angle) + 2*math.Sin(5003*angle)
			ring[i] = orb.Point{centre[0] + radius*math.Cos(angle), centre[1] + radius*math.Sin(angle)}
		}
		t.add(ring...)
	}
	return t
}

// CentreTile returns the tile that has the centre of the towns.
func CentreTile(zoom int) (row, column int) {
	return int(math.Ldexp(centreY, zoom)), int(math.Ldexp(centreX, zoom))
}

// Zoom returns the last zoom level at which the central tile has the whole town.
func (t *Town) Zoom() int {
	bound := orb.LineString(t.paths[0]).Bound()
	for _, path := range t.paths {
		bound = bound.Union(orb.LineString(path).Bound())
	}
	west := bound.Min[0]/360 + 0.5
	east := bound.Max[0]/360 + 0.5
	for zoom := 1; ; zoom++ {
		_, column := CentreTile(zoom)
		if int(math.Ldexp(west, zoom)) != column || int(math.Ldexp(east, zoom)) != column {
			return zoom - 1
		}
	}
}

// propertiesOf returns the values of a feature. A fifth of them are public, and a third are commercial.
func propertiesOf(id int) (name, use string, value int) {
	random := rand.NewPCG(uint64(id), 5)
	use = "residential"
	if share := random.Uint64() % 15; share < 3 {
		use = "public"
	} else if share < 8 {
		use = "commercial"
	}
	return fmt.Sprintf("Number %d/%d", id/100, id%100), use, int(random.Uint64() % 1_000_000)
}

func (t *Town) geometry(index int) []byte {
	coordinates, _ := json.Marshal(t.paths[index]) // they are finite
	if t.GeometryType == "Polygon" {
		return fmt.Appendf(nil, `{"type":"Polygon","coordinates":[%s]}`, coordinates)
	}
	return fmt.Appendf(nil, `{"type":"LineString","coordinates":%s}`, coordinates)
}

// GeoJSON returns the town as a file.
func (t *Town) GeoJSON() string {
	features := make([]string, len(t.paths))
	for i := range features {
		name, use, value := propertiesOf(i + 1)
		features[i] = fmt.Sprintf(`{"type":"Feature","id":%d,"properties":{"name":%q,"use":%q,"value":%d},"geometry":%s}`,
			i+1, name, use, value, t.geometry(i))
	}
	return `{"type":"FeatureCollection","features":[` + strings.Join(features, ",\n") + "]}"
}

// SQL returns statements that create the town as an indexed PostGIS table, which everybody may read.
func (t *Town) SQL() []string {
	const batch = 20_000
	statements := []string{fmt.Sprintf(
		"CREATE TABLE %s (id int PRIMARY KEY, name text, use text, value int, geom geometry(%s, 4326))", t.Name, t.GeometryType)}
	var rows []string
	for i, path := range t.paths {
		geometry := orb.Geometry(orb.LineString(path))
		if t.GeometryType == "Polygon" {
			geometry = orb.Polygon{path}
		}
		name, use, value := propertiesOf(i + 1)
		rows = append(rows, fmt.Sprintf("(%d,'%s','%s',%d,'%x')", i+1, name, use, value, ewkb.MustMarshal(geometry, 4326)))
		if len(rows) == batch || i == len(t.paths)-1 {
			statements = append(statements, "INSERT INTO "+t.Name+" VALUES "+strings.Join(rows, ","))
			rows = nil
		}
	}
	return append(statements, fmt.Sprintf("CREATE INDEX ON %[1]s USING gist (geom); GRANT SELECT ON %[1]s TO PUBLIC", t.Name), "VACUUM ANALYZE "+t.Name)
}

// WorldMap is a GeoPackage of Debian's QGIS. Its table "countries" has 240 valid multipolygons.
const WorldMap = "/usr/share/qgis/resources/data/world_map.gpkg"
