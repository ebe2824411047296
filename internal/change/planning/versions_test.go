package planning

import (
	"errors"
	"fmt"
	"maps"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

func TestVersionsShareAModelUntilItIsDropped(t *testing.T) {
	versions := NewVersions(nil)
	get := func(environment, digest string) *model.Model {
		version, err := versions.Get(environment, digest, func() (StoredVersion, error) {
			return StoredVersion{Files: []parser.File{{Path: parser.MetadataPath(environment), Content: []byte(`{"services": []}`)}}}, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return version.Model
	}
	for name, drop := range map[string]func(){
		"Forget": func() { versions.Forget("a") },
		"Prune":  func() { versions.Prune(fsm.New()) },
	} {
		first := get("a", "1")
		if get("b", "1") == first || get("a", "2") == first || get("a", "1") != first {
			t.Error("there is not one model per environment and digest")
		}
		drop()
		if get("a", "1") == first {
			t.Errorf("%s keeps the model", name)
		}
	}
}

func TestStoredRefusesAVersionThatIsNotRetained(t *testing.T) {
	if _, err := NewVersions(nil).Stored(fsm.New(), "production", "expired"); !errors.Is(err, ErrNotKept) {
		t.Errorf("got %v, want %v", err, ErrNotKept)
	}
}

// feedModel returns a version with two layers, of which the first one's data file differs with the size.
func feedModel(t *testing.T, versions *Versions, title string, size int64) *model.Model {
	t.Helper()
	const sources = `{"datasources": [{"id": "x", "type": "CSV", "path": "/x.csv"}, {"id": "y", "type": "CSV", "path": "/y.csv"}]}`
	const metadata = `{"services": [{"id": "maps", "title": "Maps", "layers": [
		{"id": "x", "title": "X", "datasource": "x"}, {"id": "y", "title": %q, "datasource": "y"}]}]}`
	b := StoredVersion{
		Dialect: model.NewestDialect,
		Files: []parser.File{
			{Path: parser.DataSourcesPath("a"), Content: []byte(sources)},
			{Path: parser.MetadataPath("a"), Content: fmt.Appendf(nil, metadata, title)},
		},
		Data: []model.DataFile{
			{Path: "x.csv", SHA256: fmt.Sprintf("%064d", size), Size: size},
			{Path: "y.csv", SHA256: fmt.Sprintf("%064d", 0), Size: 1},
		},
	}
	version, err := versions.Get("a", fmt.Sprint(title, size), func() (StoredVersion, error) { return b, nil })
	if err != nil {
		t.Fatal(err)
	}
	return version.Model
}

func TestForgetDropsAllModelsThatShareDamage(t *testing.T) {
	versions := NewVersions(nil)
	feedModel(t, versions, "Y", 1)
	feedModel(t, versions, "Y", 2).Services[0].Title = "damaged"
	versions.Forget("a")
	for size := int64(1); size <= 3; size++ {
		if title := feedModel(t, versions, "Y", size).Services[0].Title; title != "Maps" {
			t.Errorf("version %d has the title %q", size, title)
		}
	}
}

func TestCachedFingerprintsFollowDataAndDefinitions(t *testing.T) {
	versions := NewVersions(nil)
	for _, version := range []struct {
		title string
		size  int64
	}{{"Y", 1}, {"Y", 2}, {"Z", 2}, {"Y", 1}, {"Y", 1}} {
		got := maps.Collect(versions.LayerFingerprints(feedModel(t, versions, version.title, version.size)))
		want := maps.Collect(LayerFingerprints(feedModel(t, nil, version.title, version.size)))
		if len(want) != 2 || !maps.Equal(got, want) {
			t.Errorf("%v: got %v, want %v", version, got, want)
		}
	}
}
