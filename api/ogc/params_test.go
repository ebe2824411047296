package ogc

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestRefusedParameters(t *testing.T) {
	b := townBench(t, nil)
	for name, query := range map[string]string{
		"a start that is no time":     "datetime=yesterday/..",
		"an end that is no time":      "datetime=../tomorrow",
		"a name that is not in UTF-8": "%ff=1",
		"no number in a box":          "bbox=1,2,3,x",
		"a value that is not UTF-8":   "name=%ff",
	} {
		if got := b.get("/ogc/collections/towns/items?" + query); got.StatusCode != http.StatusBadRequest {
			t.Errorf("%s: %s", name, got.Status)
		}
	}
}

func TestSortingByManyProperties(t *testing.T) {
	layer := &model.Layer{}
	names := []string{}
	for letter := range strings.SplitSeq("abcdefghi", "") {
		layer.Properties = append(layer.Properties, model.Property{Name: letter, Type: "string"})
		names = append(names, letter)
	}
	if keys, err := parseSort(strings.Join(names[:maxSortKeys], ","), layer); err != nil || len(keys) != maxSortKeys {
		t.Errorf("%d properties: %v", maxSortKeys, err)
	}
	if _, err := parseSort(strings.Join(names, ","), layer); !errors.Is(err, errParameter) {
		t.Errorf("%d properties: %v", len(names), err)
	}
}

// A parameter that is named like a property selects by it, unless the property has values that no parameter can have.
func TestParametersNamedLikeProperties(t *testing.T) {
	for kind, want := range map[string]bool{"string": true, "json": false} {
		layer := &model.Layer{Properties: []model.Property{{Name: "filter", Type: kind}}}
		if got := byValue(&geo.Query{}, "filter", "x", layer); got != want {
			t.Errorf("a property of the type %s: %t", kind, got)
		}
	}
}
