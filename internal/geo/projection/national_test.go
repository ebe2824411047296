package projection

import (
	"errors"
	"math"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// The expected numbers come from PostGIS: ST_Transform(ST_SetSRID(ST_Point(lon, lat), 4326), code), with PROJ 9.1.1 and
// the grids of Debian. Without a change of datum, results agree within a millimetre, otherwise within the accuracy of the
// datum's shift.
func TestNationalSystems(t *testing.T) {
	for _, test := range []struct {
		code           int
		lon, lat, x, y float64
	}{
		{25832, 9.5, 52.3, 534095.236045644, 5794523.630789340},
		{27700, -1.5, 52.2, 434269.902351421, 255869.772490204},
		{2154, 2.35, 48.86, 652310.718019493, 6862414.636761520},
		{31370, 4.4, 50.8, 152202.884088759, 165505.135524295},
		{28992, 5.4, 52.1, 155876.813949410, 456861.618269537},
		{2056, 7.5, 46.9, 2604676.043161830, 1194322.888935150},
		{21781, 8.5, 47.3, 680270.551094492, 239333.169843920},
		{3035, 12.5, 41.9, 4529175.925331380, 2091977.330925530},
		{5514, 14.4, 50.08, -744429.731673025, -1043627.831845690},
		{23700, 19.05, 47.5, 650192.512457291, 239562.846637856},
		{3844, 26.1, 44.4, 587745.847899086, 322843.965304671},
		{31468, 11.5, 48.1, 4462866.684998210, 5329224.607108520},
		{31256, 16.4, 48.2, 5044.875343708, 340178.858739675},
		{2180, 21, 52.2, 636640.467013033, 483432.200828122},
		{3067, 25, 60.2, 389130.042087634, 6675364.495214670},
		{2193, 174.8, -36.9, 1760373.842401660, 5914708.028692380},
		{3577, 151.2, -33.9, 1759614.416025310, -3832061.664777040},
		{5070, -100, 40, -338390.587550867, 1894100.140042560},
		{3031, 30, -75, 819391.619203618, 1419227.915756800},
		{3413, -45, 80, 0.000000000, -1085920.297393100},
		{3395, 10, 50, 1113194.907932740, 6413524.594163640},
		{32760, 179, -18, 711760.270482420, 8008672.027303850},
		{31983, -43.2, -22.9, 684623.673265058, 7466421.400747580},
		{3006, 18, 59.3, 670817.915573525, 6577304.567006760},
		{2100, 23.7, 38, 473511.081099383, 4205569.560462020},
		{4277, -0.1, 51.5, -0.098390664, 51.499488290},
		{4258, 10, 50, 10.000000000, 50.000000000},
		{3763, -8.6, 41.1, -39222.646128360, 159088.561232784},
		{23030, -3.7, 40.4, 440707.182401440, 4472597.434580410},
	} {
		system, err := ByCode(test.code)
		if err != nil {
			t.Error(err)
			continue
		}
		compare(t, system, test.code, test.lon, test.lat, test.x, test.y)
	}
}

func compare(t *testing.T, system *System, code int, lon, lat, x, y float64) {
	t.Helper()
	degrees, err := ByCode(geo.WGS84)
	if err != nil {
		t.Fatal(err)
	}
	metres := system.unit
	allowed := 0.001
	if system.project == nil {
		metres = 111_000
	}
	if len(system.shifts) > 0 {
		allowed = 5
	}
	gotX, gotY := degrees.To(system)(lon, lat)
	if off := math.Hypot(gotX-x, gotY-y) * metres; !(off <= allowed) {
		t.Errorf("EPSG:%d: (%v, %v) is (%v, %v), %.4f m off", code, lon, lat, gotX, gotY, off)
	}
	gotLon, gotLat := system.To(degrees)(x, y)
	if off := math.Hypot((gotLon-lon)*math.Cos(radians(lat)), gotLat-lat) * 111_000; !(off <= allowed) {
		t.Errorf("EPSG:%d: (%v, %v) is (%v, %v), %.4f m off", code, x, y, gotLon, gotLat, off)
	}
}

// Definitions in the form of spatial_ref_sys, with grads that count from Paris, axes to the south and west, and feet.
func TestDefinitions(t *testing.T) {
	for _, test := range []struct {
		code           int
		lon, lat, x, y float64
		definition     string
	}{
		{27572, 2.35, 48.86, 600990.7120, 2429074.1750, `PROJCS["NTF (Paris) / Lambert zone II",GEOGCS["NTF (Paris)",DATUM["Nouvelle_Triangulation_Francaise_Paris",SPHEROID["Clarke 1880 (IGN)",6378249.2,293.4660212936269,AUTHORITY["EPSG","7011"]],TOWGS84[-168,-60,320,0,0,0,0],AUTHORITY["EPSG","6807"]],PRIMEM["Paris",2.33722917,AUTHORITY["EPSG","8903"]],UNIT["grad",0.01570796326794897,AUTHORITY["EPSG","9105"]],AUTHORITY["EPSG","4807"]],PROJECTION["Lambert_Conformal_Conic_1SP"],PARAMETER["latitude_of_origin",52],PARAMETER["central_meridian",0],PARAMETER["scale_factor",0.99987742],PARAMETER["false_easting",600000],PARAMETER["false_northing",2200000],UNIT["metre",1,AUTHORITY["EPSG","9001"]],AXIS["X",EAST],AXIS["Y",NORTH],AUTHORITY["EPSG","27572"]]`},
		{5513, 14.4, 50.08, 1043627.8318, 744429.7317, `PROJCS["S-JTSK / Krovak",GEOGCS["S-JTSK",DATUM["System_Jednotne_Trigonometricke_Site_Katastralni",SPHEROID["Bessel 1841",6377397.155,299.1528128,AUTHORITY["EPSG","7004"]],TOWGS84[589,76,480,0,0,0,0],AUTHORITY["EPSG","6156"]],PRIMEM["Greenwich",0,AUTHORITY["EPSG","8901"]],UNIT["degree",0.0174532925199433,AUTHORITY["EPSG","9122"]],AUTHORITY["EPSG","4156"]],PROJECTION["Krovak"],PARAMETER["latitude_of_center",49.5],PARAMETER["longitude_of_center",24.83333333333333],PARAMETER["azimuth",30.28813972222222],PARAMETER["pseudo_standard_parallel_1",78.5],PARAMETER["scale_factor",0.9999],PARAMETER["false_easting",0],PARAMETER["false_northing",0],UNIT["metre",1,AUTHORITY["EPSG","9001"]],AXIS["X",SOUTH],AXIS["Y",WEST],AUTHORITY["EPSG","5513"]]`},
		{22285, 25.5, -30.5, -48040.3547, 3375353.8541, `PROJCS["Cape / Lo25",GEOGCS["Cape",DATUM["Cape",SPHEROID["Clarke 1880 (Arc)",6378249.145,293.4663077,AUTHORITY["EPSG","7013"]],TOWGS84[-136,-108,-292,0,0,0,0],AUTHORITY["EPSG","6222"]],PRIMEM["Greenwich",0,AUTHORITY["EPSG","8901"]],UNIT["degree",0.0174532925199433,AUTHORITY["EPSG","9122"]],AUTHORITY["EPSG","4222"]],PROJECTION["Transverse_Mercator_South_Orientated"],PARAMETER["latitude_of_origin",0],PARAMETER["central_meridian",25],PARAMETER["scale_factor",1],PARAMETER["false_easting",0],PARAMETER["false_northing",0],UNIT["metre",1,AUTHORITY["EPSG","9001"]],AXIS["Y",WEST],AXIS["X",SOUTH],AUTHORITY["EPSG","22285"]]`},
		{29873, 115, 5, 589787.0896, 553508.6928, `PROJCS["Timbalai 1948 / RSO Borneo (m)",GEOGCS["Timbalai 1948",DATUM["Timbalai_1948",SPHEROID["Everest 1830 (1967 Definition)",6377298.556,300.8017,AUTHORITY["EPSG","7016"]],TOWGS84[-679,669,-48,0,0,0,0],AUTHORITY["EPSG","6298"]],PRIMEM["Greenwich",0,AUTHORITY["EPSG","8901"]],UNIT["degree",0.0174532925199433,AUTHORITY["EPSG","9122"]],AUTHORITY["EPSG","4298"]],PROJECTION["Hotine_Oblique_Mercator_Azimuth_Center"],PARAMETER["latitude_of_center",4],PARAMETER["longitude_of_center",115],PARAMETER["azimuth",53.31582047222222],PARAMETER["rectified_grid_angle",53.13010236111111],PARAMETER["scale_factor",0.99984],PARAMETER["false_easting",590476.87],PARAMETER["false_northing",442857.65],UNIT["metre",1,AUTHORITY["EPSG","9001"]],AXIS["Easting",EAST],AXIS["Northing",NORTH],AUTHORITY["EPSG","29873"]]`},
		{2263, -74, 40.7, 984250.0000, 194305.3389, `PROJCS["NAD83 / New York Long Island (ftUS)",GEOGCS["NAD83",DATUM["North_American_Datum_1983",SPHEROID["GRS 1980",6378137,298.257222101,AUTHORITY["EPSG","7019"]],TOWGS84[0,0,0,0,0,0,0],AUTHORITY["EPSG","6269"]],PRIMEM["Greenwich",0,AUTHORITY["EPSG","8901"]],UNIT["degree",0.0174532925199433,AUTHORITY["EPSG","9122"]],AUTHORITY["EPSG","4269"]],PROJECTION["Lambert_Conformal_Conic_2SP"],PARAMETER["standard_parallel_1",41.03333333333333],PARAMETER["standard_parallel_2",40.66666666666666],PARAMETER["latitude_of_origin",40.16666666666666],PARAMETER["central_meridian",-74],PARAMETER["false_easting",984250.0000000002],PARAMETER["false_northing",0],UNIT["US survey foot",0.3048006096012192,AUTHORITY["EPSG","9003"]],AXIS["X",EAST],AXIS["Y",NORTH],AUTHORITY["EPSG","2263"]]`},
		{5041, 20, 85, 2189977.6166, 1478040.7882, `PROJCS["WGS 84 / UPS North (E,N)",GEOGCS["WGS 84",DATUM["WGS_1984",SPHEROID["WGS 84",6378137,298.257223563,AUTHORITY["EPSG","7030"]],AUTHORITY["EPSG","6326"]],PRIMEM["Greenwich",0,AUTHORITY["EPSG","8901"]],UNIT["degree",0.0174532925199433,AUTHORITY["EPSG","9122"]],AUTHORITY["EPSG","4326"]],PROJECTION["Polar_Stereographic"],PARAMETER["latitude_of_origin",90],PARAMETER["central_meridian",0],PARAMETER["scale_factor",0.994],PARAMETER["false_easting",2000000],PARAMETER["false_northing",2000000],UNIT["metre",1,AUTHORITY["EPSG","9001"]],AXIS["Easting",EAST],AXIS["Northing",NORTH],AUTHORITY["EPSG","5041"]]`},
		{3078, -84, 44, 660181.3443, 385135.2303, `PROJCS["NAD83 / Michigan Oblique Mercator",GEOGCS["NAD83",DATUM["North_American_Datum_1983",SPHEROID["GRS 1980",6378137,298.257222101,AUTHORITY["EPSG","7019"]],TOWGS84[0,0,0,0,0,0,0],AUTHORITY["EPSG","6269"]],PRIMEM["Greenwich",0,AUTHORITY["EPSG","8901"]],UNIT["degree",0.0174532925199433,AUTHORITY["EPSG","9122"]],AUTHORITY["EPSG","4269"]],PROJECTION["Hotine_Oblique_Mercator"],PARAMETER["latitude_of_center",45.30916666666666],PARAMETER["longitude_of_center",-86],PARAMETER["azimuth",337.25556],PARAMETER["rectified_grid_angle",337.25556],PARAMETER["scale_factor",0.9996],PARAMETER["false_easting",2546731.496],PARAMETER["false_northing",-4354009.816],UNIT["metre",1,AUTHORITY["EPSG","9001"]],AXIS["X",EAST],AXIS["Y",NORTH],AUTHORITY["EPSG","3078"]]`},
	} {
		system, err := Parse(test.definition)
		if err != nil {
			t.Error(err)
			continue
		}
		compare(t, system, test.code, test.lon, test.lat, test.x, test.y)
	}
}

func TestUnknownDefinitions(t *testing.T) {
	const geographic = `GEOGCS["x",DATUM["%s",SPHEROID["GRS 1980",6378137,298.25]],PRIMEM["Greenwich",0],UNIT["degree",0.0174532925199433]]`
	mars := strings.Replace(geographic, "%s", "Mars_2000", 1)
	earth := strings.Replace(geographic, "%s", "WGS_1984", 1)
	if _, err := Parse(earth); err != nil {
		t.Error(err)
	}
	for definition, want := range map[string]string{
		"":                        "not well-known text",
		"GEOGCS":                  "not well-known text",
		`GEOGCS["x"`:              "cut off",
		strings.Repeat("A[", 100): "not well-known text",
		mars:                      `the datum "Mars_2000"`,
		`LOCAL_CS["site"]`:        `"site" is neither`,
		`PROJCS["p",` + earth + `,PROJECTION["Robinson"],UNIT["metre",1]]`:                                    "Robinson",
		`PROJCS["p",` + earth + `,PROJECTION["Transverse_Mercator"],PARAMETER["scale_factor",x],UNIT["m",1]]`: "scale_factor",
		`PROJCS["p",` + earth + `,PROJECTION["Transverse_Mercator"]]`:                                         "lacks a number",
	} {
		if _, err := Parse(definition); !errors.Is(err, errUnknown) || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60s: %v, want %q", definition, err, want)
		}
	}
	if _, err := ByCode(2); !errors.Is(err, errUnknown) {
		t.Error(err)
	}
}

// An easting that begins with the number of its zone, as often in German data, cannot be converted.
func TestPlacesThatAreNowhere(t *testing.T) {
	utm, _ := Between(25832, geo.WGS84)
	for _, x := range []float64{32_500_000, math.Inf(1), math.NaN()} {
		if lon, lat := utm(x, 5_500_000); !math.IsNaN(lon) || !math.IsNaN(lat) {
			t.Errorf("%v is (%v, %v)", x, lon, lat)
		}
	}
	nation, _ := Between(geo.WGS84, 27700)
	if x, _ := nation(100, 20); !math.IsNaN(x) { // the shifts of the British datum are not valid in Asia
		t.Error(x)
	}
}

func TestImage(t *testing.T) {
	utm, _ := Between(geo.WGS84, 25832)
	box := geo.BBox{MinX: 5, MinY: 47, MaxX: 16, MaxY: 55}
	image, ok := Image(box, utm)
	if !ok {
		t.Fatal("no image")
	}
	for i := range 101 {
		share := float64(i) / 100
		for _, p := range [][2]float64{{5 + 11*share, 47}, {5 + 11*share, 55}, {5, 47 + 8*share}, {16, 47 + 8*share}} {
			if x, y := utm(p[0], p[1]); x < image.MinX || x > image.MaxX || y < image.MinY || y > image.MaxY {
				t.Errorf("%v lies outside of the image", p)
			}
		}
	}
	if _, ok := Image(geo.BBox{MinX: -180, MinY: -90, MaxX: 180, MaxY: 90}, utm); ok {
		t.Error("the world has an image in a zone")
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`GEOGCS["x",DATUM["WGS_1984",SPHEROID["GRS 1980",6378137,298.25]],PRIMEM["Greenwich",0],UNIT["degree",0.0174532925199433]]`)
	f.Fuzz(func(t *testing.T, definition string) {
		system, err := Parse(definition)
		if err != nil {
			if !errors.Is(err, errUnknown) {
				t.Fatal(err)
			}
			return
		}
		system.toWGS84(500_000, 5_500_000)
		system.fromWGS84(0.1, 0.9)
	})
}
