package locate

import "testing"

func TestValuesSettleTheOrderOfPairsOnlyIfMostRuleOutTheOther(t *testing.T) {
	type pairs = [][2]float64
	either := [2]float64{10, 50}
	for name, test := range map[string]struct {
		pairs pairs
		want  string
	}{
		"at the poles":          {pairs{{90, 10}, {-90, 10}}, "open"},
		"just beyond the poles": {pairs{{90.001, 10}, {-90.001, 10}}, "east first"},
		"half of the first":     {pairs{{139, 35}, either}, "open"},
		"most of the first":     {pairs{{139, 35}, either, {139, 35}}, "east first"},
		"half of the second":    {pairs{{35, 139}, either}, "open"},
		"most of the second":    {pairs{{35, 139}, either, {35, -139}}, "north first"},
		"one is swapped":        {pairs{{139, 35}, {35, 139}, {35, 139}}, "north first"},
		"most of both":          {pairs{{500, 500}, {500, 500}, either}, "open"},
	} {
		var sample PairSample
		for _, pair := range test.pairs {
			sample.Add(pair[0], pair[1])
		}
		got := "open"
		if eastFirst, err := sample.Order("geo", false); err == nil {
			got = map[bool]string{true: "east first", false: "north first"}[eastFirst]
		}
		if got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
		if _, err := sample.Order("geo", true); err == nil {
			t.Errorf("%s: the values settle the order in a projected CRS", name)
		}
	}
}
