package compare

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
)

const phoneNumber = "617-555-0142"

// withPhone returns a hundred wells. The wells with the given ids have a phone number in their status.
func withPhone(ids ...int) []well {
	rows := wellRows(100)
	for _, id := range ids {
		rows[id-1].status = "call " + phoneNumber
	}
	return rows
}

// geoJSONModel returns a model with one layer, whose GeoJSON file contains the given features.
func (s store) geoJSONModel(t *testing.T, features ...string) *model.Model {
	t.Helper()
	text := []byte(`{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + `]}`)
	data := model.DataFile{Path: "data/places.geojson", SHA256: fmt.Sprintf("%x", sha256.Sum256(text)), Size: int64(len(text))}
	s[data.SHA256] = text
	metadata := `{datasources: [{id: file, type: GeoJSON, path: /data/places.geojson}], services: [{id: s, title: S, layers: [{id: places, title: P, datasource: file}]}]}`
	files := []parser.File{{Path: "environments/production/metadata.yaml", Content: []byte(metadata)}}
	parsed := parser.ParseWith(dialects.Newest, "production", files, []model.DataFile{data})
	if parsed.Model == nil {
		t.Fatal(parsed.Problems)
	}
	return parsed.Model
}

func TestContactDetailsAreASignWhenReadersGainThem(t *testing.T) {
	const (
		hidden   = "properties: [{name: kind, type: string}]"
		private  = "access: private"
		filtered = `filter: "id > 50"`
		expected = `expectedChanges: ["contact-details:status"]`
		sibling  = "access: public\n      - {id: more, title: More, datasource: file, srid: 25832, idColumn: id}"
	)
	type version struct {
		rows []well
		line string
	}
	added := append(wellRows(100), well{id: 101, east: 505_050, kind: "bore", status: "a@example.org", checked: "2026-03-01"})
	for name, test := range map[string]struct {
		before, after version
		want          bool
	}{
		"a column gets its first one":  {version{wellRows(100), ""}, version{withPhone(7), ""}, true},
		"in an added row":              {version{wellRows(100), ""}, version{added, ""}, true},
		"it gets a second one":         {version{withPhone(7), ""}, version{withPhone(7, 8), ""}, false},
		"a hidden column gets one":     {version{wellRows(100), hidden}, version{withPhone(7), hidden}, false},
		"a hidden row gets one":        {version{wellRows(100), filtered}, version{withPhone(7), filtered}, false},
		"only a hidden row had one":    {version{withPhone(7), filtered}, version{withPhone(7, 70), filtered}, true},
		"the column is published":      {version{withPhone(7), hidden}, version{withPhone(7), ""}, true},
		"the filter is removed":        {version{withPhone(7), filtered}, version{withPhone(7), ""}, true},
		"a new layer":                  {version{}, version{withPhone(7), ""}, true},
		"a new private layer":          {version{}, version{withPhone(7), private}, true},
		"a new layer that expects it":  {version{}, version{withPhone(7), expected}, false},
		"it expects another column":    {version{}, version{withPhone(7), `expectedChanges: ["contact-details:kind"]`}, true},
		"it was expected before":       {version{wellRows(100), expected}, version{withPhone(7), expected}, false},
		"a commit excuses itself":      {version{wellRows(100), ""}, version{withPhone(7), expected}, true},
		"the layer becomes public":     {version{withPhone(7), private}, version{withPhone(7), ""}, true},
		"also with other rows":         {version{withPhone(7), private}, version{withPhone(7, 8), ""}, true},
		"the layer becomes private":    {version{withPhone(7), ""}, version{withPhone(7, 8), private}, false},
		"a second layer on the column": {version{withPhone(7), ""}, version{withPhone(7), sibling}, false},
	} {
		for _, comparer := range []*Comparer{{}, {MaxFeatures: 10}} {
			s := store{}
			var before planning.Version
			if test.before.rows != nil {
				before = s.wellVersion(t, test.before.rows, test.before.line)
			}
			plan, _ := planning.Make(planning.Request{
				Environment: "production", Before: before, After: s.wellVersion(t, test.after.rows, test.after.line),
				Compare: func(old, next *model.Model) []plans.LayerData {
					return comparer.Models(t.Context(), old, next, s.open)
				},
			})
			got := reasonsWith(plan, model.SignContactDetails)
			if (len(got) == 1 && strings.HasSuffix(got[0], "column status")) != test.want || len(got) > 1 {
				t.Errorf("%s, with at most %d paired features: the reasons are %q", name, comparer.MaxFeatures, got)
			}
			if stored, err := json.Marshal(plan); err != nil || strings.Contains(string(stored), "555") || strings.Contains(string(stored), "example.org") {
				t.Errorf("%s: the plan is %s (%v)", name, stored, err)
			}
		}
	}
}

func TestContactDetailsAreASignInADialectFromBeforeThatSign(t *testing.T) {
	s := store{}
	const dialect = dialects.ContactDetails - 1
	plan, _ := s.plan(t, s.wellVersionIn(t, dialect, wellRows(100)), s.wellVersionIn(t, dialect, withPhone(7)))
	if plan.Risk != model.RiskHigh || len(reasonsWith(plan, model.SignContactDetails)) != 1 {
		t.Errorf("the reasons are %+v, and the warnings %q", plan.Reasons, plan.Warnings)
	}
}

func TestContactDetailsAreFoundInIdsAndNestedValuesAndFollowARename(t *testing.T) {
	features := func(first string) (list []string) {
		for i := range 20 {
			members := fmt.Sprintf(`"id":"p%d","properties":{"name":"place %[1]d","tags":{"n":%[1]d}}`, i)
			if i == 0 {
				members = first
			}
			list = append(list, fmt.Sprintf(`{"type":"Feature",%s,"geometry":{"type":"Point","coordinates":[7.%02d,47]}}`, members, i))
		}
		return list
	}
	plain := features(`"id":"p0","properties":{"name":"place 0","tags":{"n":0}}`)
	named := features(`"id":"p0","properties":{"name":"ann\u0040example.org","tags":{"n":0}}`)
	renamed := strings.Split(strings.ReplaceAll(strings.Join(named, "\n"), `"name"`, `"title"`), "\n")
	for want, versions := range map[string][2][]string{
		"id":   {plain, features(`"id":"ann@example.org","properties":{"name":"place 0","tags":{"n":0}}`)},
		"tags": {plain, features(`"id":"p0","properties":{"name":"place 0","tags":{"phone":"+49 30 1234567"}}`)},
		"name": {plain, named},
		"":     {named, renamed},
	} {
		s := store{}
		var got []string
		for _, sign := range new(Comparer).Models(t.Context(), s.geoJSONModel(t, versions[0]...), s.geoJSONModel(t, versions[1]...), s.open)[0].Change.Signs {
			if sign == datachange.ContactDetails(sign.Column) {
				got = append(got, sign.Column)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("the signs name %q, want %q", got, want)
		}
	}
}

func TestBarePhoneNumbersAreASignUnlessReadersHadThem(t *testing.T) {
	withBare := wellRows(100)
	withBare[6].status = "warden on 07700900007"
	for _, test := range []struct {
		before, after model.Dialect
		oldRows       []well
		wantSigns     int
	}{{10, 10, wellRows(100), 1}, {10, 11, wellRows(100), 1}, {11, 11, wellRows(100), 1}, {10, 11, withBare, 0}} {
		s := store{}
		plan, _ := s.plan(t, s.wellVersionIn(t, test.before, test.oldRows), s.wellVersionIn(t, test.after, withBare))
		if len(reasonsWith(plan, model.SignContactDetails)) != test.wantSigns || len(plan.Warnings) > 0 {
			t.Errorf("dialect %d to %d: the reasons are %+v, and the warnings %q", test.before, test.after, plan.Reasons, plan.Warnings)
		}
	}
}
