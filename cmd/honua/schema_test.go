package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"go.yaml.in/yaml/v3"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/newrepo"
	"github.com/honua-io/honua-gitops/internal/scaffold"
)

// compiled returns the schema that `honua schema NAME` prints, ready to check
// documents.
func compiled(t *testing.T, name string) *jsonschema.Schema {
	t.Helper()
	printed := honua(t, "schema", name)
	document, err := jsonschema.UnmarshalJSON(strings.NewReader(printed.out))
	if err != nil {
		t.Fatalf("%s: %v %s", name, err, printed.err)
	}
	compiler := jsonschema.NewCompiler()
	if err := compiler.AddResource("file:///schema.json", document); err != nil {
		t.Fatal(err)
	}
	schema, err := compiler.Compile("file:///schema.json")
	if err != nil {
		t.Fatal(err)
	}
	return schema
}

// The schemas accept the files that the program creates, and refuse a value of
// a wrong type.
func TestSchemasFitTheFiles(t *testing.T) {
	dir := t.TempDir()
	if _, err := newrepo.Create(dir, newrepo.Author{Name: "ada", Email: "ada@example.org"}, scaffold.Files); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct{ file, wrong string }{
		"metadata":    {filepath.Join(dir, "environments/production/metadata.json"), `{"services":[{"id":"a","layers":[{"id":"b","srid":"many"}]}]}`},
		"datasources": {filepath.Join(dir, "environments/production/datasources.json"), `{"datasources":[{"type":"GeoJSON"}]}`},
		"policy":      {filepath.Join(dir, ".gitops/deployment-policy.yaml"), `{"environments":{"production":{"requireApproval":true}}}`},
		"appsettings": {"../../deploy/packages/appsettings.example.json", `{"GitOps":{"Environments":{"production":{"Branch":1}}}}`},
	} {
		t.Run(name, func(t *testing.T) {
			schema := compiled(t, name)
			content, err := os.ReadFile(test.file)
			if err != nil {
				t.Fatal(err)
			}
			var document any
			if err := yaml.Unmarshal(withoutComments(content), &document); err != nil { // JSON is YAML
				t.Fatal(err)
			}
			if err := schema.Validate(plain(t, document)); err != nil {
				t.Errorf("%s: %v", test.file, err)
			}
			var wrong any
			if err := json.Unmarshal([]byte(test.wrong), &wrong); err != nil {
				t.Fatal(err)
			}
			if schema.Validate(wrong) == nil {
				t.Errorf("%s is let through", test.wrong)
			}
		})
	}
}

// withoutComments removes comment lines from JSON.
func withoutComments(content []byte) []byte {
	var out []byte
	for line := range bytes.Lines(content) {
		if !bytes.HasPrefix(bytes.TrimSpace(line), []byte("//")) {
			out = append(out, line...)
		}
	}
	return out
}

// plain converts a document to the types of JSON.
func plain(t *testing.T, document any) any {
	t.Helper()
	encoded, err := json.Marshal(document)
	if err != nil {
		t.Fatal(err)
	}
	value, err := jsonschema.UnmarshalJSON(bytes.NewReader(encoded))
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func TestSchemaOfChecks(t *testing.T) {
	schema := compiled(t, "metadata")
	for members, valid := range map[string]bool{
		`checks: [{every: a, message: m}, {unique: [a, b]}, {unique: a}, {count: {min: 1, max: 2}, severity: warning}]`: true,
		`expectedChanges: [most-moved]`:         true,
		`expectedChanges: [moved]`:              false,
		`checks: [{}]`:                          false,
		`checks: [{every: a, unique: [b]}]`:     false,
		`checks: [{every: a, severity: fatal}]`: false,
		`checks: [{every: a, mesage: m}]`:       false,
		`checks: [{count: {}}]`:                 false,
	} {
		var document any
		if err := yaml.Unmarshal([]byte("services: [{id: s, layers: [{id: l, "+members+"}]}]"), &document); err != nil {
			t.Fatal(err)
		}
		if err := schema.Validate(plain(t, document)); (err == nil) != valid {
			t.Errorf("%s: %v", members, err)
		}
	}
}
