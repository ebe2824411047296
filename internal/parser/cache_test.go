package parser

import (
	"reflect"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// One cache sees each content under each name and in each dialect.
func TestCacheChangesNoResult(t *testing.T) {
	cache := NewCache(nil)
	for _, content := range []string{
		`{"services": []}`, "\ufeff" + `{"services": []}`, `{"services": [], /* why */}`, `{"services": [] /`,
		`{"services": [], "services": []}`, "services: []", "services: [", "", `{"include": ["a/*"]}`, `{"include": ["b/*"]}`,
	} {
		for _, name := range []string{"a/metadata.json", "a/metadata.yaml", "b/metadata.json"} {
			files := []File{{Path: "environments/" + name, Content: []byte(content)}}
			for _, environment := range []string{"a", "b"} {
				for dialect := model.NewestDialect; dialect >= model.Dialect(1); dialect-- {
					got := cache.Parse(dialect, environment, files, nil)
					if want := ParseIn(dialect, environment, files); !reflect.DeepEqual(got, want) {
						t.Errorf("%s with %q in dialect %d: got %+v, want %+v", name, content, dialect, got, want)
					}
				}
				got, _ := cache.NamedFiles(environment, files)
				if want, _ := NamedFiles(environment, files); !reflect.DeepEqual(got, want) {
					t.Errorf("%s with %q names %q, want %q", name, content, got, want)
				}
			}
		}
	}
}

func TestIgnoredFindsEverySpellingThatTheParserDoes(t *testing.T) {
	metadata := MetadataPath("a")
	for content, path := range map[string]string{
		`{"Include": []}`:                                        metadata,
		`{"services": [{"ACCESS": "private"}]}`:                  metadata,
		`{"services": [{"acceſs": "private"}]}`:                  metadata,
		`{"services": [{"layers": [{"\u0066ilter": "a = 1"}]}]}`: metadata,
		`{"ogc": {"access": "private"}}`:                         AppSettingsPath("a"),
		`settings: {Ogc: {Access: private}}`:                     model.CommonFolder + "shared-config.yaml",
	} {
		files := []File{{Path: path, Content: []byte(content)}}
		want := ParseIn(model.Dialect(4), "a", files).Ignored
		if got := NewCache(nil).Ignored("a", files, nil); got != want || want.Message == "" {
			t.Errorf("%s: got %v, want %v", content, got, want)
		}
	}
}
