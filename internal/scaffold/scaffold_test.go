package scaffold

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/parser/parsertest"
)

func TestEveryEnvironmentIsValid(t *testing.T) {
	files, err := Files()
	if err != nil {
		t.Fatal(err)
	}
	for _, environment := range Environments() {
		var configuration []parser.File
		for _, file := range files {
			if strings.HasPrefix(file.Path, "environments/"+environment+"/") || strings.HasPrefix(file.Path, "environments/common/") {
				configuration = append(configuration, parser.File{Path: file.Path, Content: file.Content})
			}
		}
		model, problems := parsertest.Parse(environment, configuration)
		if len(problems) > 0 {
			t.Errorf("%s: %v", environment, problems)
		}
		if model == nil {
			continue
		}
		if layer, ok := model.Layer("cities"); !ok || layer.DataSource == "" {
			t.Errorf("%s has no cities", environment)
		}
	}
}

func TestExistingRepositoryGetsTheSettingsOfANewOne(t *testing.T) {
	dir := t.TempDir()
	files, err := Files()
	if err != nil {
		t.Fatal(err)
	}
	var fresh, extended []parser.File
	for _, file := range files {
		fresh = append(fresh, parser.File{Path: file.Path, Content: file.Content})
	}
	added, err := Extend(dir, files)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range added {
		content, err := os.ReadFile(filepath.Join(dir, path))
		if err != nil {
			t.Fatal(err)
		}
		extended = append(extended, parser.File{Path: path, Content: content})
	}
	for _, environment := range Environments() {
		want, _ := parsertest.Parse(environment, fresh)
		got, problems := parsertest.Parse(environment, extended)
		if got == nil || !maps.EqualFunc(got.Settings.Values(), want.Settings.Values(), reflect.DeepEqual) {
			t.Errorf("%s: got %+v, want the settings %+v: %v", environment, got, want.Settings, problems)
		}
	}
}

func TestPolicyFileIsValid(t *testing.T) {
	files, err := Files()
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if file.Path != policy.File {
			continue
		}
		document, problems := policy.Parse(file.Path, file.Content)
		if len(problems) > 0 {
			t.Fatal(problems)
		}
		// The policy file spells out the defaults of production.
		resolved, err := policy.Resolve("production", document.For("production"), nil)
		if err != nil {
			t.Fatal(err)
		}
		got, err := resolved.Normalise()
		if err != nil {
			t.Fatal(err)
		}
		want, err := policy.Default("production").Normalise()
		if err != nil || string(got) != string(want) {
			t.Errorf("%s\ndiffers from the default\n%s, %v", got, want, err)
		}
		return
	}
	t.Fatal("there is no policy file")
}

func TestCities(t *testing.T) {
	var collection struct {
		Type     string
		Features []struct {
			Properties struct {
				Name, Country string
				Population    int
			}
			Geometry struct {
				Type        string
				Coordinates [2]float64
			}
		}
	}
	if err := json.Unmarshal(Cities(), &collection); err != nil {
		t.Fatal(err)
	}
	if len(collection.Features) < 40 {
		t.Errorf("only %d cities", len(collection.Features))
	}
	names := map[string]bool{}
	for _, city := range collection.Features {
		p := city.Properties
		c := city.Geometry.Coordinates
		if p.Name == "" || p.Country == "" || p.Population <= 0 || names[p.Name] {
			t.Errorf("%+v", p)
		}
		names[p.Name] = true
		if city.Geometry.Type != "Point" || c[0] < -180 || c[0] > 180 || c[1] < -90 || c[1] > 90 {
			t.Errorf("%s is at %v", p.Name, c)
		}
	}
}

func TestWriteCitiesKeepsWhatIsThere(t *testing.T) {
	dir := t.TempDir()
	if err := WriteCities(dir); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, CitiesFile)
	if err := os.WriteFile(path, []byte("mine"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := WriteCities(dir); err != nil {
		t.Fatal(err)
	}
	if content, _ := os.ReadFile(path); string(content) != "mine" {
		t.Error("the file was overwritten")
	}
}
