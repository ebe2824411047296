package plans

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// accessFiles is an environment with the service s, whose one layer is wells unless id names another, and the service t with
// the layer roads. The other fields are further members of their objects.
type accessFiles struct{ id, source, layer, service, roads, settings string }

func (a accessFiles) parse(dialect model.Dialect) parser.Parsed {
	const rest = `"title":"T","geometryColumn":"g","geometryType":"Point","srid":4326`
	return parser.ParseWith(dialect, "e", []parser.File{
		{Path: parser.MetadataPath("e"), Content: fmt.Appendf(nil, `{"services":[{"id":"s","title":"S","layers":[{"id":%q,%s,%s,%s}],%s},
			{"id":"t","title":"T","layers":[{"id":"roads",%[3]s,%[6]s}]}]}`,
			cmp.Or(a.id, "wells"), cmp.Or(a.source, `"datasource":"a"`), rest, a.layer, a.service, cmp.Or(a.roads, `"datasource":"db","table":"roads"`))},
		{Path: parser.DataSourcesPath("e"), Content: []byte(`{"datasources":[{"id":"a","type":"GeoJSON","path":"data/a.json"},{"id":"b","type":"GeoJSON","path":"data/b.json"},
			{"id":"copy","type":"GeoJSON","path":"data/copy.json"},{"id":"db","type":"PostgreSQL","connectionString":"${A}"},{"id":"db2","type":"PostgreSQL","connectionString":"${B}"}]}`)},
		{Path: parser.AppSettingsPath("e"), Content: []byte("{" + a.settings + "}")},
		{Path: "environments/e/data/a.json", Content: []byte("a")}, {Path: "environments/e/data/copy.json", Content: []byte("a")},
		{Path: "environments/e/data/b.json", Content: []byte("b")},
	}, nil)

}

func (a accessFiles) model(t *testing.T) *model.Model {
	t.Helper()
	parsed := a.parse(model.Dialect(4))
	if parsed.Model == nil {
		t.Fatalf("%+v: %v", a, parsed.Problems)
	}
	return parsed.Model
}

const (
	isPrivate  = `"access":"private"`
	isPublic   = `"access":"public"`
	allPrivate = `"Ogc":{"Access":"private"}`
	otherFile  = `"datasource":"b"`
)

// What a plan calls Critical is what a rollback keeps private, and what a deployment lifts (I19).
func TestPublishingWhatWasPrivate(t *testing.T) {
	private := accessFiles{layer: isPrivate}
	for name, test := range map[string]struct {
		before, after accessFiles
		risk          model.Risk
		kept          string
	}{
		"the same id":        {private, accessFiles{source: otherFile}, model.RiskCritical, "wells"},
		"another id":         {private, accessFiles{id: "x"}, model.RiskCritical, "x"},
		"a renamed file":     {private, accessFiles{id: "x", source: `"datasource":"copy"`}, model.RiskCritical, "x"},
		"an existing layer":  {private, accessFiles{layer: isPrivate, roads: `"datasource":"a"`}, model.RiskCritical, "roads"},
		"another connection": {accessFiles{layer: isPrivate, source: `"datasource":"db","table":"w"`}, accessFiles{id: "x", source: `"datasource":"db2","table":"public.w"`}, model.RiskCritical, "x"},
		"other data":         {private, accessFiles{id: "x", source: otherFile}, model.RiskHigh, ""},
		"public already":     {accessFiles{layer: isPrivate, roads: `"datasource":"a"`}, accessFiles{id: "x"}, model.RiskHigh, ""},
		"a private service":  {accessFiles{service: isPrivate}, accessFiles{id: "x", source: otherFile}, model.RiskHigh, "x"},
		"an environment":     {accessFiles{settings: allPrivate}, accessFiles{id: "x", source: otherFile}, model.RiskCritical, "roads x"},
		"made private":       {accessFiles{}, private, model.RiskHigh, ""},
	} {
		before := test.before.model(t)
		after := test.after.model(t)
		restrictions := before.Restrictions()
		if plan := Diff(before, after); plan.Risk != test.risk {
			t.Errorf("%s: %s, %q", name, plan.Risk, plan.RiskReasons)
		}
		if kept := strings.Join(slices.Sorted(maps.Keys(after.KeptPrivate(restrictions))), " "); kept != test.kept {
			t.Errorf("%s: a rollback keeps %q private", name, kept)
		}
		if plan := Diff(after.Restricted(restrictions), after); (plan.Risk == model.RiskCritical) != (test.kept != "") {
			t.Errorf("%s: the deployment after the rollback is %s", name, plan.Risk)
		}
		if kept := after.KeptPrivate(append(slices.DeleteFunc(restrictions, after.Lifts()), after.Restrictions()...)); len(kept) > 0 {
			t.Errorf("%s: a deployment keeps %v private", name, kept)
		}
	}
}

func TestRemovingALayerLiftsNothing(t *testing.T) {
	public := accessFiles{}.model(t)
	without := accessFiles{id: "x", source: otherFile}.model(t)
	left := slices.DeleteFunc(accessFiles{layer: isPrivate}.model(t).Restrictions(), without.Lifts())
	if public.KeptPrivate(left)["wells"] != "s" || Diff(without.Restricted(left), public).Risk != model.RiskCritical {
		t.Errorf("left are %q", left)
	}
}
