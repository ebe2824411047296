package planning

import (
	"errors"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/content"
)

func TestVersionsShareAModelUntilItIsDropped(t *testing.T) {
	versions := NewVersions(nil)
	get := func(environment, digest string) *catalog.Model {
		version, err := versions.Get(environment, digest, func() (content.Bundle, error) {
			return content.Bundle{Files: []catalog.File{{Path: catalog.MetadataPath(environment), Content: []byte(`{"services": []}`)}}}, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return version.Model
	}
	for name, drop := range map[string]func(){
		"Forget": func() { versions.Forget("a", "1") },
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
