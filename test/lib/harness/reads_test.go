//go:build unix

package harness

import (
	"slices"
	"testing"
)

// I37
func TestWhichFailedReadsAreAnOutage(t *testing.T) {
	v1 := read{code: 200, digest: "v1"}
	v2 := read{code: 200, digest: "v2"}
	v3 := read{code: 200, digest: "v3"}
	for _, test := range []struct {
		name    string
		reads   []read
		outages int
	}{
		{"every read succeeds", []read{v1, v2}, 0},
		{"unavailable between two versions", []read{v1, {code: 503}, {code: 503}, v2}, 1},
		{"a refused connection", []read{v1, {}, v1}, 1},
		{"missing from the version that served it", []read{v1, {code: 404, digest: "v1"}, v1}, 1},
		{"missing from no version at all", []read{v1, {code: 404}, v2}, 1},
		{"removed and added again", []read{v1, {code: 404, digest: "v2"}, v3}, 0},
		{"withheld before it becomes private", []read{v1, {code: 503, digest: "v1"}, {code: 401, digest: "v2"}, v3}, 0},
		{"kept private by a rollback", []read{v1, {code: 401, digest: "v1"}, v3}, 0},
		{"unavailable before it is first served", []read{{code: 503}, v1}, 0},
		{"unavailable twice", []read{v1, {code: 500}, v1, {code: 503}, v2}, 2},
	} {
		t.Run(test.name, func(t *testing.T) {
			var layers layerReads
			outages := 0
			for _, r := range test.reads {
				if layers.record("cities", r) != nil {
					outages++
				}
			}
			if outages != test.outages {
				t.Errorf("got %d outages, want %d", outages, test.outages)
			}
		})
	}
}

func TestLayerIsStillReadWhenItIsNotListed(t *testing.T) {
	var layers layerReads
	if err := layers.record("cities", read{code: 200, digest: "v1"}); err != nil {
		t.Fatal(err)
	}
	layers.beginRound([]string{"roads"})
	if want := []string{"roads", "cities"}; !slices.Equal(layers.round, want) {
		t.Errorf("got %q, want %q", layers.round, want)
	}
}
