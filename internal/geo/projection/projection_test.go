package projection

import (
	"math"
	"testing"

	"pgregory.net/rapid"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// The expected numbers come from PostGIS's ST_Transform(…, 3857).
func TestBetweenKnownPoints(t *testing.T) {
	for _, test := range []struct{ lon, lat, x, y float64 }{
		{0, 0, 0, 0},
		{180, 0, 20037508.342789244, 0},
		{-180, 85.0511287798066, -20037508.342789244, 20037508.342789244},
		{2.35, 48.86, 261600.8033641929, 6251139.623506175},
	} {
		to, _ := Between(geo.WGS84, geo.WebMercator)
		x, y := to(test.lon, test.lat)
		if math.Abs(x-test.x) > 1e-6 || math.Abs(y-test.y) > 1e-6 {
			t.Errorf("(%v, %v): %v, %v; want %v, %v", test.lon, test.lat, x, y, test.x, test.y)
		}
	}
	if _, known := Between(geo.WGS84, 2); known {
		t.Error("a system that does not exist is known")
	}
}

func TestThereAndBack(t *testing.T) {
	seed.LogCommand(t)
	rapid.Check(t, func(t *rapid.T) {
		lon := rapid.Float64Range(-180, 180).Draw(t, "lon")
		lat := rapid.Float64Range(-89, 89).Draw(t, "lat")
		there, _ := Between(geo.WGS84, geo.WebMercator)
		back, _ := Between(geo.WebMercator, geo.WGS84)
		gotLon, gotLat := back(there(lon, lat))
		if math.Abs(gotLon-lon) > 1e-9 || math.Abs(gotLat-lat) > 1e-9 {
			t.Fatalf("(%v, %v) came back as (%v, %v)", lon, lat, gotLon, gotLat)
		}
	})
}

func TestBoxes(t *testing.T) {
	parts, ok := Boxes(geo.BBox{MinX: 170, MinY: -90, MaxX: -170, MaxY: 90}, geo.WebMercator)
	if !ok || len(parts) != 2 {
		t.Fatalf("%v, %v", parts, ok)
	}
	for _, part := range parts {
		if part.SRID != geo.WebMercator || part.MinX >= part.MaxX || math.IsInf(part.MinY, 0) || math.IsInf(part.MaxY, 0) {
			t.Errorf("%+v", part)
		}
	}
	if _, ok := Boxes(geo.BBox{SRID: 25832}, geo.WGS84); ok {
		t.Error("the corners of a box in UTM became corners")
	}
}

// A zone across the antimeridian stays whole, also if its datum is not that of WGS 84.
func TestConversionsContinueBeyondTheAntimeridian(t *testing.T) {
	const fiji = 4720
	for _, to := range []int{geo.WGS84, geo.WebMercator} {
		transform, known := Between(fiji, to)
		if !known {
			t.Fatal("the system is not known")
		}
		turn := geo.WorldWidth(to)
		for _, start := range []float64{179.5, -180.5} {
			before, _ := transform(start, -17)
			for step := 1; step <= 10; step++ {
				x, y := transform(start+float64(step)/10, -17)
				if moved := (x - before) / turn * 360; math.IsNaN(y) || math.Abs(moved-0.1) > 1e-4 {
					t.Errorf("EPSG:%d: from %v on, step %d moves by %v degrees", to, start, step, moved)
				}
				before = x
			}
		}
	}
}
