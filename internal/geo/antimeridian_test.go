package geo

import (
	"slices"
	"testing"
)

func TestExtentsAreOnTheMap(t *testing.T) {
	for _, test := range []struct{ from, to, west, east float64 }{
		{-180, 180, -180, 180}, {5, 15, 5, 15}, {190, 204, -170, -156}, {-200, -190, 160, 170}, {170, 190, 170, -170}, {0, 360, -180, 180}, {180.5, 180.5, -179.5, -179.5},
		{-190, 10, -180, 180}, {-190, -170, 170, -170}, {180, 190, -180, -170}, {177, 181.9, 177, -178.1},
	} {
		if got := OnMap(&BBox{MinX: test.from, MaxX: test.to}); got.MinX != test.west || got.MaxX != test.east {
			t.Errorf("%v to %v: %+v", test.from, test.to, got)
		}
	}
	if OnMap(nil) != nil {
		t.Error("something from nothing")
	}
}

// A whole geometry may be turned around the earth, unless it is longer than that. Numbers for missing values are no places.
func TestLongitudesBeyondTheAntimeridian(t *testing.T) {
	for _, test := range []struct {
		from, to, latitude float64
		want               bool
	}{
		{-180, 180, 90, true}, {0, 360, -90, true}, {-360, 360, 0, true}, {350, 370, 0, true}, {-370, -350, 0, true}, {710, 730, 0, true}, {10, 370, 0, true},
		{9, 370, 0, false}, {890, 901, 0, false}, {-901, -890, 0, false}, {999, 999, 0, false}, {-9999, -9999, 0, false}, {0, 10, 90.5, false}, {0, 10, -90.5, false},
	} {
		box := BBox{MinX: test.from, MaxX: test.to, MinY: test.latitude, MaxY: test.latitude}
		if got := box.MayBeDegrees(); got != test.want {
			t.Errorf("%+v: %v", box, got)
		}
	}
}

// Eastings of systems that do not go round the earth are never beyond its edge.
func TestBeyondTheAntimeridian(t *testing.T) {
	for box, want := range map[BBox]bool{
		{MinX: 170, MaxX: 190}:                            true,
		{MinX: -190, MaxX: -170}:                          true,
		{MinX: -180, MaxX: 180}:                           false,
		{MinX: 300_000, MaxX: 400_000, SRID: 25832}:       false,
		{MinX: 0, MaxX: 21_000_000, SRID: WebMercator}:    true,
		{MinX: -300, MaxX: 20_000_000, SRID: WebMercator}: false,
	} {
		if box.IsBeyond() != want {
			t.Errorf("%+v is beyond: %t", box, !want)
		}
	}
}

func TestBoxesAroundTheWorld(t *testing.T) {
	box := BBox{MinX: 10, MaxX: 20}
	metres := BBox{MinX: 10, MaxX: 20, SRID: 25832}
	want := []BBox{box, metres, {MinX: -350, MaxX: -340}, {MinX: 370, MaxX: 380}}
	if got := Around([]BBox{box, metres}, 1); !slices.Equal(got, want) {
		t.Errorf("%v", got)
	}
}
