package planning

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// withLayers builds a version from a space-separated list of layers. Each has the form ID:DATA[:TITLE[:ACCESS]], as in
// "a:1:Roads:private". DATA is one digit, which is repeated to form the hash of the layer's data file.
func withLayers(t *testing.T, text string, others ...parser.File) Version {
	t.Helper()
	v, err := NewVersions(nil).Parse("production", storedWithLayers(text, others...))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func storedWithLayers(text string, others ...parser.File) StoredVersion {
	b := StoredVersion{Dialect: model.NewestDialect}
	var layers, sources []string
	for layer := range strings.FieldsSeq(text) {
		fields := strings.Split(layer, ":")
		fields = append(fields, []string{"", "", "Title", "public"}[len(fields):]...)
		id := fields[0]
		layers = append(layers, fmt.Sprintf(`{"id":%q,"datasource":%[1]q,"title":%q,"access":%q,"geometryType":"Point","srid":4326}`, id, fields[2], fields[3]))
		sources = append(sources, fmt.Sprintf(`{"id":%q,"type":"GeoJSON","path":"data/%[1]s.geojson"}`, id))
		b.Data = append(b.Data, model.DataFile{Path: "environments/production/data/" + id + ".geojson", SHA256: strings.Repeat(fields[1], 64), Size: 1})
	}
	b.Files = slices.Concat(others, []parser.File{
		{Path: parser.DataSourcesPath("production"), Content: []byte(`{"datasources":[` + strings.Join(sources, ",") + `]}`)},
		{Path: parser.MetadataPath("production"), Content: []byte(`{"services":[{"id":"s","title":"S","layers":[` + strings.Join(layers, ",") + `]}]}`)},
	})
	return b
}

// I35
func TestVisibleDigestIgnoresOnlyFilesThatNothingReads(t *testing.T) {
	base := withLayers(t, "a:1")
	readme := parser.File{Path: "environments/common/README.md", Content: []byte("text")}
	if withLayers(t, "a:1", readme).VisibleDigest() != base.VisibleDigest() {
		t.Error("a README changes the digest")
	}
	settings := parser.File{Path: parser.AppSettingsPath("production"), Content: []byte(`{"ResponseCaching":{"MaxAgeSeconds":30}}`)}
	withPolicy := base
	withPolicy.Policy = []byte("{}")
	for name, other := range map[string]Version{
		"data": withLayers(t, "a:2"), "a title": withLayers(t, "a:1:Other"), "access": withLayers(t, "a:1:Title:private"),
		"a layer": withLayers(t, "a:1 b:1"), "a setting": withLayers(t, "a:1", settings), "a policy": withPolicy,
	} {
		if other.VisibleDigest() == base.VisibleDigest() {
			t.Errorf("%s does not change the digest", name)
		}
	}
}

// I21
func TestRevertedLayers(t *testing.T) {
	for name, test := range map[string]struct{ served, between, waiting, newest, want string }{
		"behind another commit":       {"a:1 b:1", "", "a:2 b:1", "a:1 b:2", "a"},
		"another layer changes":       {"a:1 b:1", "", "a:2 b:1", "a:2 b:2", ""},
		"newer data":                  {"a:1", "", "a:2", "a:3", ""},
		"under another title":         {"a:1", "", "a:2", "a:1:Other", "a"},
		"access":                      {"a:1 b:1", "", "a:1:Title:private b:1", "a:1 b:2", "a"},
		"a new layer":                 {"b:1", "", "a:1 b:1", "b:2", "a"},
		"a removed layer":             {"a:1 b:1", "", "b:1", "a:1 b:2", "a"},
		"to data that were not live":  {"a:1 b:1", "a:2 b:1", "a:3 b:1", "a:2 b:2", "a"},
		"a layer that it leaves":      {"a:1 b:1", "a:2 b:1", "a:1 b:2", "a:2 b:2", ""},
		"a feed returns to its value": {"feed:1 b:1", "", "feed:2 b:1", "feed:1 b:2", ""},
	} {
		var between []*model.Model
		if test.between != "" {
			between = append(between, withLayers(t, test.between).Model)
		}
		got := RevertedLayers(withLayers(t, test.served).Model, withLayers(t, test.waiting).Model, withLayers(t, test.newest).Model,
			slices.Values(between), func(layer string) bool { return layer == "feed" })
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

// Clusters store these numbers. If they change, a rollback of an earlier release is forgotten.
func TestDigestsOfLayersAreStable(t *testing.T) {
	got := newLayerIndex(withLayers(t, "a:1").Model).digests("a").parts
	if want := [partCount]uint64{0xb45177272c77d4ff, 0xba3c78ef183768e7, 0xc8e047ca323ea0ac}; got != want {
		t.Errorf("got %#x, want %#x", got, want)
	}
}

func TestPlanNamesRolledBackDataUnderAnyTitle(t *testing.T) {
	rolledBack := RolledBackLayers{newLayerIndex(withLayers(t, "a:2").Model).digests("a").parts[dataPart]: "production-1"}
	for after, want := range map[string]bool{"a:2 b:2": true, "a:2:Other b:1": true, "a:3 b:1": false, "a:1 b:2": false} {
		plan, _ := Make(Request{Environment: "production", Before: withLayers(t, "a:1 b:1"), After: withLayers(t, after), RolledBack: rolledBack})
		named := slices.Contains(plan.RiskReasons, "Layer a: brings back what was rolled back with production-1")
		if named != want || (plan.Risk >= model.RiskHigh) != want {
			t.Errorf("%s: %s, because of %q", after, plan.Risk, plan.RiskReasons)
		}
	}
}
