package ogc

import (
	"maps"
	"net/http"
	"testing"
)

func TestWeightsOutOfRangeCountAsZero(t *testing.T) {
	if got := parseAccept("a;q=-1, b;q=2, c;q=1e999, d;q=0.5"); !maps.Equal(got, ranges{"a": 0, "b": 0, "c": 0, "d": 0.5}) {
		t.Errorf("%v", got)
	}
}

func TestEveryAcceptHeaderCounts(t *testing.T) {
	r := &http.Request{Header: http.Header{"Accept": {"", typeCSV}}}
	if got, _ := negotiate(newOffers().items, params{}, r); got.name != "csv" {
		t.Errorf("%+v", got)
	}
	if _, status := negotiate(newOffers().api, params{}.with("f", ""), r); status != http.StatusBadRequest {
		t.Errorf("an empty f: %d", status)
	}
}
