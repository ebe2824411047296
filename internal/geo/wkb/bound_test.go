package wkb

import (
	"testing"

	"github.com/paulmach/orb"
)

func TestBound(t *testing.T) {
	want := orb.Bound{Min: orb.Point{10, 20}, Max: orb.Point{30, 40}}
	for text, hasBound := range map[string]bool{
		"LINESTRING Z (30 20 99, 10 40 -99)":                                    true,
		"MULTIPOLYGON(((10 20, 15 20, 15 25, 10 20)), ((30 40, 25 40, 25 35)))": true,
		"GEOMETRYCOLLECTION(POINT EMPTY, POINT(10 40), POINT(30 20))":           true,
		"COMPOUNDCURVE(CIRCULARSTRING(10 20, 20 30, 30 40))":                    true,
		"POINT EMPTY":   false,
		"POLYGON EMPTY": false,
	} {
		geometry, err := FromWKT(text)
		if err != nil {
			t.Fatal(err)
		}
		if got, ok := Bound(geometry); ok != hasBound || (ok && got != want) {
			t.Errorf("%s has the bound %v (%t)", text, got, ok)
		}
		if _, ok := Bound(geometry[:len(geometry)-1]); ok {
			t.Errorf("%s has a bound although it is truncated", text)
		}
	}
}
