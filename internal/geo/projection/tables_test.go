package projection

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// The registry has some ellipsoids in feet, but the table is in metres.
func TestDatumsAreOnEarth(t *testing.T) {
	known := knownDatums()
	for i, d := range known.list {
		if d.a < 6.35e6 || d.a > 6.4e6 {
			t.Errorf("datum %d: the semi-major axis is %v m", d.code, d.a)
		}
		if i > 0 && d.code <= known.list[i-1].code {
			t.Errorf("datum %d is out of order", d.code)
		}
		if len(d.shifts) == 0 {
			t.Errorf("datum %d has no shift", d.code)
		}
		for _, s := range d.shifts {
			if s.south >= s.north || s.south < -90 || s.north > 90 || s.west < -180 || s.east > 180 {
				t.Errorf("datum %d: a shift is for %v", d.code, s)
			}
		}
	}
	for code, twin := range known.greenwich {
		if known.byCode(twin) == nil {
			t.Errorf("datum %d has the unknown twin %d", code, twin)
		}
	}
}

func TestEverySystemIsFound(t *testing.T) {
	systems := 0
	for line := range strings.Lines(definitions()) {
		number, definition, _ := strings.Cut(strings.TrimSpace(line), "\t")
		code, err := strconv.Atoi(number)
		if err != nil {
			t.Fatal(err)
		}
		if found, ok := Definition(code); !ok || found != definition {
			t.Errorf("EPSG:%d has the definition %.60q", code, found)
		}
		if s, err := ByCode(code); (err != nil && !errors.Is(err, errUnknown)) || (err == nil && s == nil) {
			t.Errorf("EPSG:%d: %v", code, err)
		}
		systems++
		inDegrees := strings.HasPrefix(definition, "GEOGCS") && strings.Contains(definition, `UNIT["degree"`) && strings.Contains(definition, `PRIMEM["Greenwich",0`)
		if geo.IsInDegrees(code) != inDegrees {
			t.Errorf("EPSG:%d counts as a system in degrees: %v", code, !inDegrees)
		}
	}
	if systems < 6000 {
		t.Errorf("there are only %d systems", systems)
	}
	for _, code := range []int{-1, 0, 1, 99999} {
		if definition, ok := Definition(code); ok {
			t.Errorf("EPSG:%d has the definition %.60q", code, definition)
		}
	}
}

// The expected numbers come from GDAL 3.6.2 with PROJ 9.1.1.
func TestSystemsOfTheRegistry(t *testing.T) {
	for _, test := range []struct {
		code           int
		lon, lat, x, y float64
	}{
		{4302, -61.5, 10.65, -61.500745034, 10.646291316}, // Trinidad, whose ellipsoid is in Clarke's feet
		{4752, 178.4, -18.14, 178.403709833, -18.141430675},
		{4810, 47.5, -18.9, 50.181027615, -20.998523524}, // Madagascar, in grads from Paris
		{4807, 2.35, 48.86, 0.014993261, 54.288965883},
		{4490, 116.4, 39.9, 116.4, 39.9}, // China
		{4547, 113.3, 23.1, 428285.956156406, 2555783.928782806},
		{4527, 116.4, 39.9, 39448688.855734415, 4418598.001258592},
		{4267, -105, 40, -104.999427616, 40.000024440}, // the United States, of which the registry has several shifts
		{4618, -70, -12, -69.999431042, -11.999614086}, // Peru
		{2263, -73.9, 40.7, 1011978.076764341, 194321.165971139},
		{27572, 2.35, 48.86, 600990.711973018, 2429074.175048864},
		{22285, 25.6, -33.9, -55536.762472620, 3752438.717019446},
	} {
		system, err := ByCode(test.code)
		if err != nil {
			t.Error(err)
			continue
		}
		compare(t, system, test.code, test.lon, test.lat, test.x, test.y)
	}
}

// Esri writes no codes, and names of its own.
func TestDefinitionsOfEsri(t *testing.T) {
	for _, test := range []struct {
		code       int
		lon, lat   float64
		definition string
	}{
		{25832, 9.5, 52.3, `PROJCS["ETRS_1989_UTM_Zone_32N",GEOGCS["GCS_ETRS_1989",DATUM["D_ETRS_1989",SPHEROID["GRS_1980",6378137.0,298.257222101]],PRIMEM["Greenwich",0.0],UNIT["Degree",0.0174532925199433]],PROJECTION["Transverse_Mercator"],PARAMETER["False_Easting",500000.0],PARAMETER["False_Northing",0.0],PARAMETER["Central_Meridian",9.0],PARAMETER["Scale_Factor",0.9996],PARAMETER["Latitude_Of_Origin",0.0],UNIT["Meter",1.0]]`},
		{4269, -75, 40, `GEOGCS["GCS_North_American_1983",DATUM["D_North_American_1983",SPHEROID["GRS_1980",6378137.0,298.257222101]],PRIMEM["Greenwich",0.0],UNIT["Degree",0.0174532925199433]]`},
		{geo.WebMercator, 10, 50, `PROJCS["WGS_1984_Web_Mercator_Auxiliary_Sphere",GEOGCS["GCS_WGS_1984",DATUM["D_WGS_1984",SPHEROID["WGS_1984",6378137.0,298.257223563]],PRIMEM["Greenwich",0.0],UNIT["Degree",0.0174532925199433]],PROJECTION["Mercator_Auxiliary_Sphere"],PARAMETER["False_Easting",0.0],PARAMETER["False_Northing",0.0],PARAMETER["Central_Meridian",0.0],PARAMETER["Standard_Parallel_1",0.0],PARAMETER["Auxiliary_Sphere_Type",0.0],UNIT["Meter",1.0]]`},
	} {
		system, err := Parse(test.definition)
		if err != nil {
			t.Error(err)
			continue
		}
		official, err := ByCode(test.code)
		if err != nil {
			t.Fatal(err)
		}
		x, y := wgs84System(t).To(official)(test.lon, test.lat)
		compare(t, system, test.code, test.lon, test.lat, x, y)
	}
	other := `GEOGCS["x",DATUM["D_North_American_1983",SPHEROID["another",6377000.0,298.257222101]],PRIMEM["Greenwich",0.0],UNIT["Degree",0.0174532925199433]]`
	if s, err := Parse(other); !errors.Is(err, errUnknown) {
		t.Errorf("a known name with a foreign ellipsoid is taken for %+v, %v", s, err)
	}
}

func wgs84System(t *testing.T) *System {
	t.Helper()
	s, err := ByCode(geo.WGS84)
	if err != nil {
		t.Fatal(err)
	}
	return s
}
