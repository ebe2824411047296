package main

import (
	"fmt"
	"strings"
	"testing"
)

func TestDiffFailsOnAFileThatLostItsGeometries(t *testing.T) {
	t.Parallel()
	const feature = `{"type":"Feature","geometry":%s,"properties":{"name":"Elm Street"}}`
	old := fmt.Sprintf(feature, `{"type":"Point","coordinates":[4,51]}`)
	got := diffTexts(t, "stops.geojson", old, fmt.Sprintf(feature, "null"), "--fail-on-signs")
	if got.code != 2 || !strings.Contains(got.out, "(column-emptied)") {
		t.Errorf("exit code %d:\n%s%s", got.code, got.out, got.err)
	}
}

func TestDiffDoesNotCountCoordinatesAsRemainingColumns(t *testing.T) {
	t.Parallel()
	const (
		old  = "name,lon,lat\nA,4.1,51.1\nB,4.2,51.2\n"
		next = "lon,lat\n4.1,51.1\n4.2,51.2\n"
	)
	for _, flags := range [][]string{{"--fail-on-signs"}, {"--fail-on-signs", "--x", "lon", "--y", "lat"}} {
		if got := diffTexts(t, "stops.csv", old, next, flags...); got.code != 2 || !strings.Contains(got.out, "loses 1 of 1 column: name") {
			t.Errorf("%q: exit code %d:\n%s%s", flags, got.code, got.out, got.err)
		}
	}
}
