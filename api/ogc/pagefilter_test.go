package ogc

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestValuesOfTheFormAsLiterals(t *testing.T) {
	for _, test := range [][3]string{
		{"number", "12.5", "12.5"}, {"number", "NaN", ""}, {"integer", "0x1p4", ""}, {"boolean", "false", "false"}, {"boolean", "no", ""},
		{"datetime", "2026-01-31", "TIMESTAMP('2026-01-31T00:00:00Z')"}, {"string", " it's ", "' it''s '"},
	} {
		got, err := conditionForm{Property: "p", Comparison: "=", Value: test[1]}.condition([]model.Property{{Name: "p", Type: test[0]}})
		if (err != nil) != (test[2] == "") || (err == nil && got != `"p" = `+test[2]) {
			t.Errorf("%q: %s, %v", test, got, err)
		}
	}
}

func TestConditionIsAddedToTheEarlierOnes(t *testing.T) {
	w := httptest.NewRecorder()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/a%2Fb/items?filter=x+OR+y&offset=9&page-property=p&page-value=1", nil)
	(&pageData{}).addCondition(w, r, []model.Property{{Name: "p", Type: "integer"}})
	if got := w.Header().Get("Location"); got != "/a%2Fb/items?filter="+url.QueryEscape(`(x OR y) AND "p" = 1`) {
		t.Error(got)
	}
}

func TestChipLeadsToTheFirstPageWithoutItsCondition(t *testing.T) {
	query := url.Values{"filter": {"a=1"}, "kind": {"town"}, "limit": {"5"}, "offset": {"9"}, cursorParameter: {"c"}, fieldValue: {"v"}}
	if got := chips(query); !slices.Equal(got, []chip{{"a=1", "?kind=town&limit=5"}, {"kind = town", "?filter=a%3D1&limit=5"}}) {
		t.Errorf("%q", got)
	}
}
