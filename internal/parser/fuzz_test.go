package parser

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/honua-io/honua-gitops/internal/model"
)

// FuzzParseMetadata checks that any bytes lead either to a model or to an error with a place inside the file, that
// nothing is accepted which encoding/json refuses, and that the plan from a model to itself is empty.
func FuzzParseMetadata(f *testing.F) {
	paths, err := filepath.Glob("testdata/problems/*.txtar")
	if err != nil {
		f.Fatal(err)
	}
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			f.Fatal(err)
		}
		for _, file := range archive.Files {
			f.Add(file.Data)
		}
	}
	f.Add([]byte(`{"services": [{"id": "\ud83d\ude00"}]}`))
	sources := File{DataSourcesPath("fuzz"), []byte(`{"datasources":[{"id":"pg","type":"PostgreSQL","connectionString":"${DB}"}]}`)}
	f.Fuzz(func(t *testing.T, content []byte) {
		m, problems := Parse("fuzz", []File{{MetadataPath("fuzz"), content}, sources})
		if (m == nil) != model.HasErrors(problems) {
			t.Fatalf("model %v, problems %v", m, problems)
		}
		for _, problem := range problems {
			if problem.Line < 1 || problem.Column < 1 || problem.Column > len(content)+1 {
				t.Fatalf("%v has no place in the file", problem)
			}
		}
		if strict := ParseIn(model.Dialect(1), "fuzz", []File{{MetadataPath("fuzz"), content}, sources}).Model; strict != nil && !json.Valid(content) {
			t.Fatal("accepted what encoding/json refuses")
		}
		checkNeed(t, "fuzz", []File{{MetadataPath("fuzz"), content}, sources})
		Parse("fuzz", []File{{MetadataPath("fuzz"), []byte(`{"services":[]}`)}, {DataSourcesPath("fuzz"), content},
			{AppSettingsPath("fuzz"), content}, {sharedConfigPath, content}})
	})
}
