package pairing

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// firstOutliersOf returns the rows of the outliers among some features on the meridian at 30°, which alternate between
// the latitudes 10° and 10° + span, and further ones at the given places.
func firstOutliersOf(count int, span float64, further ...[2]float64) []int {
	var features []feature
	for i := range count {
		features = append(features, feature{positions: [][2]float64{{30, 10 + span*float64(i%2)}}})
	}
	for _, place := range further {
		features = append(features, feature{positions: [][2]float64{place}})
	}
	for _, sign := range FirstSigns(export{noIDs: true}.side(features), 0) {
		if sign.Code == model.SignOutliers {
			return slices.Collect(sign.Rows)
		}
	}
	return nil
}

// A degree of latitude has 111 km.
func TestOutlierOfAFirstVersionAtItsThresholds(t *testing.T) {
	type places = [][2]float64
	far := [2]float64{30, 60}
	for name, test := range map[string]struct {
		count   int
		span    float64
		further places
		want    []int
	}{
		"19 features":               {18, 0.1, places{far}, nil},
		"20 features":               {19, 0.1, places{far}, []int{19}},
		"990 km away":               {19, 0.1, places{{30, 19}}, nil},
		"1,010 km away":             {19, 0.1, places{{30, 19.2}}, []int{19}},
		"9.9 diagonals away":        {19, 2, places{{30, 31.8}}, nil},
		"10.1 diagonals away":       {19, 2, places{{30, 32.2}}, []int{19}},
		"a twentieth of them":       {38, 0.1, places{far, far}, []int{38, 39}},
		"more than a twentieth":     {37, 0.1, places{far, far, far}, nil},
		"at 0,0 among few features": {1, 0.1, places{{0, 0}, far, {0, 0}}, []int{1, 3}},
		"beyond the sampled ones":   {4001, 0.1, places{far}, []int{4001}},
	} {
		if got := firstOutliersOf(test.count, test.span, test.further...); !slices.Equal(got, test.want) {
			t.Errorf("%s: the outliers are %v, want %v", name, got, test.want)
		}
	}
}

func TestFirstVersionNamesEveryRowWithGarbledText(t *testing.T) {
	var features []feature
	for _, names := range [][2]string{
		{"Köln", "Bonn"}, {"KÃ¶ln", "Bonn"}, {"Köln", "Bonn"}, {"KÃ¶ln", "ZÃ¼rich"}, {"Köln", "ZÃ¼rich"},
	} {
		values := map[string]any{"city": names[0], "province": names[1]}
		features = append(features, feature{positions: [][2]float64{{30, 10}}, values: values})
	}
	signs := FirstSigns(export{noIDs: true}.side(features), 0)
	if len(signs) != 1 || signs[0].Code != model.SignGarbledText || !slices.Equal(slices.Collect(signs[0].Rows), []int{1, 3, 4}) {
		t.Errorf("got %+v", signs)
	}
}

func TestFirstVersionOfAnySizeHasOutliersForSwappedAxesAndLostSigns(t *testing.T) {
	type places = [][2]float64
	grid := func(west, south float64, columns, rows int, step float64) (all places) {
		for i := range columns * rows {
			all = append(all, [2]float64{west + step*float64(i%columns), south + step*float64(i/columns)})
		}
		return all
	}
	peru := grid(-80.5, -18.25, 11, 18, 1)
	eurasia := grid(0.5, 25.5, 30, 8, 4)
	for name, test := range map[string]struct {
		layer, further places
		want           int
	}{
		"a country":                  {peru, places{{-9.4, -76.8}, {76.7, -7.2}, {-76.7, 14.2}}, 3},
		"three features":             {peru[:2], places{{80.4, -18.2}}, 1},
		"two features":               {peru[:1], places{{80.4, -18.2}}, 0},
		"a remote island":            {peru, places{{-109.4, -27.1}}, 0},
		"just across the equator":    {grid(-75.5, -12.5, 10, 10, 1), places{{-70.5, 3.5}}, 0},
		"a continent":                {eurasia, places{{116.4, -39.9}}, 1},
		"several in the other south": {eurasia, places{{115.9, -32}, {151.2, -33.9}, {174.8, -36.8}, {-58.4, -34.6}}, 0},
	} {
		var features []feature
		for _, place := range slices.Concat(test.layer, test.further) {
			features = append(features, feature{positions: [][2]float64{place}})
		}
		var rows []int
		for _, sign := range FirstSigns(export{noIDs: true}.side(features), 0) {
			rows = slices.AppendSeq(rows, sign.Rows)
		}
		if len(rows) != test.want || (len(rows) > 0 && rows[0] != len(test.layer)) {
			t.Errorf("%s: the outliers are %v, want %d", name, rows, test.want)
		}
	}
}
