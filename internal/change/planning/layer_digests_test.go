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

// Clusters store these numbers. If they change, a rollback of an earlier release is forgotten.
func TestDigestsOfLayersAreStable(t *testing.T) {
	got := withLayers(t, "a:1").parts()["a"].format12Digests("a")
	if want := [3]uint64{0xb45177272c77d4ff, 0xba3c78ef183768e7, 0xc8e047ca323ea0ac}; got != want {
		t.Errorf("got %#x, want %#x", got, want)
	}
}
