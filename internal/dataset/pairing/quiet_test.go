package pairing

import (
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// raises compares two versions of the data, and reports whether the check named by `code`, such as model.SignOutliers,
// finds evidence of a broken export.
func raises(t *testing.T, code string, before, after Side) bool {
	t.Helper()
	result, err := Compare(t.Context(), before, after)
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(result.Assess(t.Context()), func(e Evidence) bool { return e.Code == code })
}

func towns(count int) (features []feature) {
	for i := range count {
		values := map[string]any{"code": fmt.Sprint("A", i), "city": fmt.Sprint("Town ", i), "province": fmt.Sprint("Province ", i)}
		features = append(features, feature{positions: [][2]float64{{30 + float64(i%37)/100, 38 + float64(i)/1000}}, values: values})
	}
	return features
}

func TestOutliersNeedsEnoughEarlierFeatures(t *testing.T) {
	for _, test := range []struct {
		earlier int
		added   [2]float64
		want    bool
	}{
		{1, [2]float64{33, 40}, false},
		{9, [2]float64{33, 40}, false},
		{10, [2]float64{33, 40}, true},
		{1, [2]float64{0, 0}, true},
		{1, [2]float64{-30, 38}, true}, // a lost minus sign needs no extent either
	} {
		before := export{noIDs: true}.side(towns(test.earlier))
		after := export{noIDs: true}.side(append(towns(test.earlier), feature{positions: [][2]float64{test.added}, values: map[string]any{"code": "new"}}))
		if got := raises(t, model.SignOutliers, before, after); got != test.want {
			t.Errorf("%v after %d features: got the sign: %t", test.added, test.earlier, got)
		}
	}
}

func TestOutlierOfATinyExtentIsOneDegreeAway(t *testing.T) {
	const northernmost = 38.009
	for degrees, want := range map[float64]bool{0.99: false, 1.01: true} {
		added := feature{positions: [][2]float64{{30, northernmost + degrees}}, values: map[string]any{"code": "new"}}
		before := export{noIDs: true}.side(towns(10))
		after := export{noIDs: true}.side(append(towns(10), added))
		if got := raises(t, model.SignOutliers, before, after); got != want {
			t.Errorf("%v degrees away: got the sign: %t", degrees, got)
		}
	}
}

func TestColumnsShiftedNeedsAMoveOrManyCopies(t *testing.T) {
	for name, test := range map[string]struct {
		total, copied   int
		moves, isHidden bool
		want            bool
	}{
		"a few corrections":          {total: 300, copied: 6},
		"corrections in a long list": {total: 3000, copied: 100},
		"a few moves":                {total: 300, copied: 6, moves: true, want: true},
		"many copies":                {total: 300, copied: 30, want: true},
		"most of a short list":       {total: 8, copied: 6, want: true},
		"a few hidden values":        {total: 300, copied: 6, isHidden: true, want: true},
	} {
		changed := towns(test.total)
		for _, f := range changed[:test.copied] {
			f.values["city"] = f.values["province"]
			if test.moves {
				f.values["province"] = "unknown"
			}
		}
		before := export{noIDs: true}.side(towns(test.total))
		after := export{noIDs: true}.side(changed)
		for _, side := range []*Side{&before, &after} {
			side.Columns = slices.DeleteFunc(side.Columns, func(p model.Property) bool { return test.isHidden && p.Name == "province" })
		}
		if got := raises(t, model.SignColumnsShifted, before, after); got != test.want {
			t.Errorf("%s: got the sign: %t", name, got)
		}
	}
}

func TestRoundingLostZerosAndPhoneColumnsAreToldApart(t *testing.T) {
	old := towns(30)
	next := towns(30)
	for i := range old {
		old[i].values = map[string]any{"depth": 38.8803, "zip": fmt.Sprint("010", i), "phone": "", "tract": ""}
		next[i].values = map[string]any{"depth": 38.880300000000005, "zip": fmt.Sprint("10", i), "phone": "2025550100", "tract": "08001010000"}
	}
	before := export{}.side(old)
	after := export{}.side(next)
	r := mustCompare(t, before, after)
	lostZeros := raises(t, model.SignFormChanged, before, after)
	const want = "30 0 true [phone]"
	if got := fmt.Sprint(r.Change.Rounded, r.Change.Columns.Changed["depth"], lostZeros, r.FirstContacts(t.Context()).Columns); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestFormsAreSurveyedOnlyInColumnsWithNewValues(t *testing.T) {
	side := func(rows ...string) Side {
		s := Side{Columns: []model.Property{{Name: "a"}, {Name: "b"}, {Name: "c"}}, HasIDs: true}
		features := &table{}
		for row, properties := range rows {
			features.rows = append(features.rows, [3][]byte{encode(10 * row), encode(map[string]any{"type": "Point", "coordinates": []int{row, 1}}), []byte(properties)})
			s.Rows = append(s.Rows, int32(row))
		}
		s.Table = features
		return s
	}
	result, err := Compare(t.Context(), side(`{"a":1,"b":2,"c":3}`), side(`{"a":1,"b":"two","c":3}`, `{"c":4}`))
	if err != nil {
		t.Fatal(err)
	}
	m := result.matcher
	var totals []int
	for _, survey := range m.surveyForms(m.columnsWithNewValues([]int32{0, 1})) {
		totals = append(totals, survey.total)
	}
	if !slices.Equal(totals, []int{0, 1, 1}) {
		t.Errorf("surveyed values by column: %v", totals)
	}
}
