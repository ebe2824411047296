package parser

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// accessFiles is an environment with the service s, whose one layer is wells unless id names another, and the service t with
// the layer roads. The other fields are further members of their objects.
type accessFiles struct{ id, source, layer, service, roads, settings string }

func (a accessFiles) parse(dialect model.Dialect) Parsed {
	const rest = `"title":"T","geometryColumn":"g","geometryType":"Point","srid":4326`
	return ParseIn(dialect, "prod", []File{
		{Path: MetadataPath("prod"), Content: fmt.Appendf(nil, `{"services":[{"id":"s","title":"S","layers":[{"id":%q,%s,%s,%s}],%s},
			{"id":"t","title":"T","layers":[{"id":"roads",%[3]s,%[6]s}]}]}`,
			cmp.Or(a.id, "wells"), cmp.Or(a.source, `"datasource":"a"`), rest, a.layer, a.service, cmp.Or(a.roads, `"datasource":"db","table":"roads"`))},
		{Path: DataSourcesPath("prod"), Content: []byte(`{"datasources":[{"id":"a","type":"GeoJSON","path":"data/a.json"},{"id":"b","type":"GeoJSON","path":"data/b.json"},
			{"id":"copy","type":"GeoJSON","path":"data/copy.json"},{"id":"db","type":"PostgreSQL","connectionString":"${A}"},{"id":"db2","type":"PostgreSQL","connectionString":"${B}"}]}`)},
		{Path: AppSettingsPath("prod"), Content: []byte("{" + a.settings + "}")},
		{Path: "environments/prod/data/a.json", Content: []byte("a")}, {Path: "environments/prod/data/copy.json", Content: []byte("a")},
		{Path: "environments/prod/data/b.json", Content: []byte("b")},
	})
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

func TestAnyPrivateWins(t *testing.T) {
	for files, want := range map[accessFiles][2]bool{
		{layer: isPublic}: {}, {layer: `"filter":"a = 1"`}: {}, {layer: `"Access":"Private"`, service: isPublic}: {true, false},
		{layer: isPublic, service: isPrivate}: {true, false}, {layer: isPublic, settings: allPrivate}: {true, true},
		{settings: `"Ogc":{"Access":"public"},"honua":{"authentication":{"enforce":true}}`}: {},
	} {
		s := files.model(t).Services
		parsed := files.parse(model.Dialect(4))
		if got := [2]bool{s[0].Layers[0].Private, s[1].Layers[0].Private}; got != want || !parsed.Must || parsed.Dialect != model.Dialect(4) || parsed.Ignored.Line == 0 {
			t.Errorf("%+v: %v, %+v", files, got, parsed)
		}
	}
}

// Such keys are errors in new commits. A version that was activated with them stays readable.
func TestKeysThatWouldHideNothing(t *testing.T) {
	for _, files := range []accessFiles{
		{layer: `"access":"staff"`}, {layer: `"access":false`}, {layer: `"acess":"private"`}, {layer: `"public":false`}, {layer: `"roles":["staff"]`},
		{layer: `"propertys":[]`}, {layer: `"fitler":"a = 1"`}, {layer: `"exclude_fields":["a"]`}, {layer: `"visible":false`}, {layer: `"query":{"where":"a = 1"}`},
		{layer: `"filter":"a = 1","query":{"autoFilter":{"cql":"b = 1"}}`}, {layer: `"properties":[{"name":"a","type":"string","hidden":true}]`},
		{service: `"filter":"a = 1"`}, {service: `"ogc":{"access":"private"}`}, {service: `"security":{}`},
		{settings: `"Access":"private"`}, {settings: `"Ogc:Access":"private"`}, {settings: `"Ocg":{"Access":"private"}`}, {settings: `"Ogc":{"Acces":"private"}`},
		{settings: `"honua":{"authentication":{"enforce":true}}`}, {settings: `"honua:authentication:enforce":"True"`},
	} {
		now := files.parse(model.Dialect(4))
		earlier := files.parse(model.Dialect(3))
		if now.Model != nil || earlier.Model == nil {
			t.Errorf("%+v: %v; earlier %v", files, now.Problems, earlier.Problems)
		}
	}
	accessFiles{
		layer: `"address":1,"folder":1,"accessRights":1,"publisher":1,"visible":true,"hidden":false`, settings: `"Security":{},"honua":{"authentication":{"enforce":false}}`,
	}.model(t)
}

func TestExposures(t *testing.T) {
	private := accessFiles{layer: isPrivate}.model(t)
	for files, want := range map[accessFiles]int{
		{}: 1, {source: `"datasource":"copy"`}: 1, {source: otherFile}: 0, {layer: isPrivate}: 0, {layer: `"filter":"a = 1"`}: 0,
		{layer: `"properties":[{"name":"a","type":"string"}]`}: 0,
	} {
		here := private.Exposures(files.model(t))
		there := files.model(t).Exposures(private)
		if len(here) != want || len(there) != want {
			t.Errorf("%+v: %v, %v", files, here, there)
		}
	}
	if found := (accessFiles{layer: isPrivate, roads: `"datasource":"a"`}).model(t).Exposures(); len(found) != 1 || !strings.Contains(found[0].Message, "roads") {
		t.Errorf("within one environment: %v", found)
	}
}
