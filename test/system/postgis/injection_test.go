//go:build system

package postgis

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/condition"
)

// attacks returns texts that try to change the meaning of SQL, one for each kind.
func attacks() map[string]string {
	return map[string]string{
		"statement":         `x; DROP TABLE public.cities; --`,
		"quoted identifier": `x"; DROP TABLE public.cities; --`,
		"quoted literal":    `x'; DROP TABLE public.cities; --`,
		"always true":       `x' OR '1'='1`,
		"always true, name": `name" = "name" OR "name`,
		"union":             `x' UNION SELECT usename, passwd FROM pg_shadow --`,
		"union, name":       `cities" UNION SELECT * FROM "pg_shadow`,
		"comment":           `cities/**/WHERE/**/1=1`,
		"line comment":      `cities--`,
		"placeholder":       `$1`,
		"backslash":         `\'; DROP TABLE public.cities; --`,
		"dollar quote":      `$$; DROP TABLE public.cities; $$`,
		"NUL":               "cities\x00; DROP TABLE public.cities",
		"half a rune":       "cities\xbf\x27; DROP TABLE public.cities; --",
		"full-width quote":  "cities＇; DROP TABLE public.cities; --",
		"function":          `pg_sleep(10)`,
		"large number":      `1e400`,
		"expression":        `1+1`,
		"cast":              `geom::text`,
		"unicode escape":    `U&"\0063ities"`,
		"another schema":    `pg_catalog.pg_shadow`,
		"three parts":       `postgres.public.cities`,
		"an overlong name":  strings.Repeat("a", 64),
		"line break":        "cities\n; DROP TABLE public.cities",
	}
}

// checkInjection tries every attack in every place from which a text reaches SQL: names and numbers of the
// configuration, without its own checks, and names and values of requests. Nothing outside of the layer may be read,
// and the table must be unchanged afterwards.
func checkInjection(t *testing.T, d *database, source registry.Source) {
	places := map[string]func(attack string) (*model.Layer, geo.Query){
		"table": func(a string) (*model.Layer, geo.Query) {
			l := citiesLayer()
			l.Table = a
			return l, geo.Query{}
		},
		"schema": func(a string) (*model.Layer, geo.Query) {
			l := citiesLayer()
			l.Table = a + ".cities"
			return l, geo.Query{}
		},
		"table in schema": func(a string) (*model.Layer, geo.Query) {
			l := citiesLayer()
			l.Table = "public." + a
			return l, geo.Query{}
		},
		"geometryColumn": func(a string) (*model.Layer, geo.Query) {
			l := citiesLayer()
			l.GeometryColumn = a
			return l, geo.Query{}
		},
		"idColumn": func(a string) (*model.Layer, geo.Query) {
			l := citiesLayer()
			l.IDColumn = a
			return l, geo.Query{}
		},
		"geometryType": func(a string) (*model.Layer, geo.Query) {
			l := citiesLayer()
			l.GeometryType = a
			return l, geo.Query{}
		},
		"property": func(a string) (*model.Layer, geo.Query) {
			return citiesLayer(model.Property{Name: a, Type: "string"}), geo.Query{}
		},
		"property type": func(a string) (*model.Layer, geo.Query) {
			return citiesLayer(model.Property{Name: "name", Type: a}), geo.Query{}
		},
		"filter name": func(a string) (*model.Layer, geo.Query) {
			return citiesLayer(allProperties()...), geo.Query{Where: condition.Where(condition.Equal(a, "x"))}
		},
		"datetime property": func(a string) (*model.Layer, geo.Query) {
			return citiesLayer(allProperties()...), geo.Query{Where: condition.Where(&cql.During{Property: a, From: at("2000-01-01T00:00:00Z")})}
		},
	}
	for _, p := range allProperties() {
		places["filter value of "+p.Name] = func(a string) (*model.Layer, geo.Query) {
			return citiesLayer(allProperties()...), geo.Query{Where: condition.Where(condition.Equal(p.Name, a))}
		}
	}
	for place, make := range places {
		for class, attack := range attacks() {
			t.Run(place+"/"+class, func(t *testing.T) {
				layer, q := make(attack)
				if place == "geometryType" { // it never gets into SQL, so it has to be refused
					refuseLayer(t, source, layer)
					return
				}
				features, _, err := tryAsk(t.Context(), source, layer, q)
				if len(features) > 0 || (err != nil && !errors.Is(err, geo.ErrUnavailable)) {
					t.Errorf("%q: %v, %v", attack, features, err)
				}
				if strings.Contains(fmt.Sprint(err), "syntax error") {
					t.Errorf("%q reached the parser: %v", attack, err)
				}
				if q.Where == nil {
					refuseLayer(t, source, layer)
				}
			})
		}
	}
	for class, attack := range attacks() {
		for _, column := range []string{"", "name", "code", "price"} {
			layer := citiesLayer()
			layer.IDColumn = column
			if got, err := source.Get(t.Context(), layer, attack, geo.CRS{}); !errors.Is(err, geo.ErrFeatureNotFound) {
				t.Errorf("id of %q, %s: %s, %v", column, class, got, err)
			}
		}
	}
	if features, page := ask(t, source, citiesLayer(), geo.Query{}); len(features) != 4 || page.Matched != 4 {
		t.Errorf("afterwards: %v, %+v", features, page)
	}
}

func refuseLayer(t *testing.T, source registry.Source, layer *model.Layer) {
	t.Helper()
	findings, err := source.Check(t.Context(), layer)
	if len(findings) == 0 && err == nil {
		t.Errorf("the layer passes the checks: %+v", layer)
	}
}
