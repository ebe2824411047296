package model_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model/modeltest"
)

func TestExposureWarningsInOrder(t *testing.T) {
	staging := modeltest.FromText("a@city f=7; b@city g=2")
	staging.Environment = "staging"
	staging.Settings.Ogc.Private = true
	test := modeltest.FromText("b@staff g=2; c i=3")
	test.Environment = "prod"
	production := modeltest.FromText("a f=7; b g=2; c@staff i=3; p@staff j=4; q j=4;" + extractAndWhole)
	production.Environment = "production"
	var got []string
	for _, p := range production.Exposures(staging, test) {
		got = append(got, strings.Join(strings.Fields(p.Message)[1:4], " "))
	}
	if want := []string{"p is private,", "c is private,", "b is public,"}; !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
	if found := staging.Exposures(production); len(found) > 0 {
		t.Errorf("a private staging warns: %v", found)
	}
	staging.Environment = "prod"
	if found := staging.Exposures(test, production); len(found) != 2 {
		t.Errorf("a private production warns: %v", found)
	}
}
