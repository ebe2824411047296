package wkb

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
	"testing"
)

// twkbSamples has the points, lines and polygons of each sample, or "" if it is malformed.
func twkbSamples() map[string]string {
	return map[string]string{
		"01000203":                            "[[1 -2]] [] []",
		"21001e0a":                            "[[1.5 0.5]] [] []",
		"31000204":                            "[[100 200]] [] []",
		"020803020202060608080000":            "[] [[[1 1] [5 5]]] []", // with heights and measures
		"04000202020202":                      "[[1 1] [2 2]] [] []",
		"06000101040000040000040303":          "[] [] [[[[0 0] [2 0] [2 2] [0 0]]]]",
		"0700020100020202000202020808":        "[[1 1]] [[[1 1] [5 5]]] []",
		"0310":                                "[] [] []",
		"":                                    "",
		"010002":                              "",
		"0100020200":                          "",
		"01010202":                            "",
		"080000":                              "",
		"0200ffffffff7f":                      "",
		"0100ffffffffffffffffff0100":          "", // NaN
		strings.Repeat("070001", 40) + "0110": "",
	}
}

func TestTWKBIsDecodedOrRefused(t *testing.T) {
	var d TWKBDecoder
	for sample, want := range twkbSamples() {
		raw, _ := hex.DecodeString(sample)
		err := d.Decode(raw)
		got := fmt.Sprint(d.Points, d.Lines, d.Polygons)
		if (err != nil) != (want == "") || (err == nil && got != want) {
			t.Errorf("%s: got %s, %v; want %s", sample, got, err, want)
		}
	}
}

func FuzzTWKB(f *testing.F) {
	for sample := range twkbSamples() {
		raw, _ := hex.DecodeString(sample)
		f.Add(raw)
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		var d TWKBDecoder
		if err := d.Decode(raw); (err != nil && !errors.Is(err, ErrMalformed)) || len(d.vertices) > 2*len(raw) {
			t.Errorf("%d vertices, %v", len(d.vertices), err)
		}
	})
}
