package compare

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// stops returns features of which only the first located ones have a geometry. # in the properties stands for the number.
func stops(count, located int, properties string) string {
	var features []string
	for i := range count {
		geometry := "null"
		if i < located {
			geometry = fmt.Sprintf(`{"type":"Point","coordinates":[4.%02d,51]}`, i)
		}
		features = append(features, `{"type":"Feature","geometry":`+geometry+`,"properties":{`+strings.ReplaceAll(properties, "#", fmt.Sprint(i))+`}}`)
	}
	return collection(features...)
}

// viewOfText returns all that a layer shows of a GeoJSON file.
func viewOfText(t *testing.T, c *Comparer, content string) *view {
	t.Helper()
	contents := store{}
	model := contents.model(model.Layer{}, content)
	from := c.files(contents.open)
	t.Cleanup(from.close)
	v, err := from.view(t.Context(), &model.DataSources[0], &model.Services[0].Layers[0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(v.close)
	return v
}

func TestReviewRaisesASignForTheLossOfMostGeometriesOrColumns(t *testing.T) {
	const all = `"name":"stop #","zone":#,"note":"note #"`
	whole := stops(20, 20, all)
	for name, test := range map[string]struct{ old, next, want string }{
		"all geometries":          {whole, stops(20, 0, all), "the geometry is lost in 20 of 20 features"},
		"most geometries":         {whole, stops(20, 9, all), "the geometry is lost in 11 of 20 features"},
		"those of the few left":   {stops(6, 6, all), stops(3, 0, all), "the geometry is lost in 3 of 3 features"},
		"all columns":             {whole, stops(20, 20, ""), "the file loses 3 of 3 columns: name, zone, note"},
		"most columns":            {whole, stops(20, 20, `"name":"stop #"`), "the file loses 2 of 3 columns: zone, note"},
		"nothing is left to pair": {whole, stops(20, 0, ""), "the geometry is lost in 20 of 20 features; the file loses 3 of 3 columns: name, zone, note"},
		"geometries and cells": {whole, stops(20, 0, `"name":"stop #","zone":#,"note":""`),
			"the geometry is lost in 20 of 20 features; more than half of the values are lost in the column note"},

		"half of the geometries":       {whole, stops(20, 10, all), ""},
		"new features without any":     {whole, stops(60, 20, all), ""},
		"a file that never had any":    {stops(20, 0, all), stops(21, 0, all), ""},
		"a file that gains geometries": {stops(20, 0, all), whole, ""},
		"the last features are gone":   {stops(2, 2, all), stops(0, 0, all), ""},
		"one column":                   {whole, stops(20, 20, `"name":"stop #","zone":#`), ""},
		"added columns":                {whole, stops(20, 20, all+`,"a":1,"b":2,"c":3,"d":4`), ""},
		"renamed columns":              {whole, stops(20, 20, `"title":"stop #","area":#,"remark":"note #"`), ""},
		"a retyped column":             {whole, stops(20, 20, `"name":"stop #","zone":"#","note":"note #"`), ""},
	} {
		side := func(content string) ReviewSide {
			v := viewOfText(t, &Comparer{}, content)
			return ReviewSide{Index: v.index, Layer: v.layer}
		}
		got := ""
		err := WithReview(t.Context(), side(test.old), side(test.next), func(review *Review) error {
			for _, sign := range review.Change.Signs {
				if sign.Code == model.SignColumnEmptied {
					got += sign.Message
				}
			}
			return nil
		})
		if err != nil || got != test.want {
			t.Errorf("%s: got %q, want %q: %v", name, got, test.want, err)
		}
	}
}
