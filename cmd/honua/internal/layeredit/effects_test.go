package layeredit

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// tangledRepository has two environments whose layers share data sources, and that override both at random.
func tangledRepository(t *testing.T, random *rand.Rand) *repository {
	r := newRepository(t)
	for _, name := range []string{"x", "y", "z"} {
		r.write(name+".csv", "code,name,lon,lat\n"+name+"1,"+name+",8.1,50.1\n")
	}
	source := func(id string) string {
		return fmt.Sprintf(`{"id": %q, "type": "CSV", "path": "/%s.csv"}`, id, pick(random, "x", "y", "z"))
	}
	layer := func(id string) string {
		more := pick(random, "", `, "access": "private"`, `, "enabled": false`, `, "filter": "name = 'x'"`, `, "fields": [{"name": "code", "type": "string"}]`)
		return fmt.Sprintf(`{"id": %q, "title": "T", "datasource": %q%s}`, id, pick(random, "a", "b"), more)
	}
	some := func(write func(string) string, ids ...string) string {
		var entries []string
		for _, id := range ids {
			if random.IntN(3) == 0 {
				entries = append(entries, write(id))
			}
		}
		return strings.Join(entries, ", ")
	}
	for _, id := range []string{"a", "b", "c"} {
		service := pick(random, "data", "data", "staff\n    access: private")
		r.write("environments/common/layers/"+id+".yaml",
			fmt.Sprintf("datasources:\n  - %s\nservices:\n  - id: %s\n    layers:\n      - %s\n", source(id), service, layer(id)))
	}
	for _, environment := range []string{"production", "staging"} {
		r.write(parser.MetadataPath(environment), fmt.Sprintf(
			`{"include": ["layers/*.yaml"], "datasources": [%s], "services": [{"id": "own", "title": "Own", "layers": [%s]}]}`,
			some(source, "a", "b"), some(layer, "a", "b", "c", "d")))
	}
	return r
}

// files returns the whole working tree.
func (r *repository) files() map[string]string {
	files := map[string]string{}
	tree := os.DirFS(r.dir)
	r.must(fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(tree, name)
		files[name] = string(content)
		return err
	}))
	return files
}

type layerKey struct{ environment, id string }

// observe describes what each layer serves, without using the editor.
func observe(t *testing.T, tree map[string]string) map[layerKey]string {
	served := map[layerKey]string{}
	for _, environment := range []string{"production", "staging"} {
		var files []parser.File
		var data []model.DataFile
		for name, content := range tree {
			switch {
			case strings.HasSuffix(name, ".csv"):
				data = append(data, model.DataFile{Path: name, SHA256: name, Size: 1})
			case strings.Contains(name, environment), strings.Contains(name, "common"):
				files = append(files, parser.File{Path: name, Content: []byte(content)})
			}
		}
		parsed := parser.ParseWith(model.NewestDialect, environment, files, data)
		if parsed.Model == nil {
			t.Fatal(parsed.Problems)
		}
		for _, service := range parsed.Model.Services {
			for _, l := range service.Layers {
				source, _ := parsed.Model.DataSource(l.DataSource)
				served[layerKey{environment, l.ID}] = fmt.Sprintln(
					Access(l.Private), service.ID, l.Title, l.Filter, l.IDColumn, l.Properties, source.Files, source.Options)
			}
		}
	}
	return served
}

// randomEdit is one command, and what it reported.
type randomEdit struct {
	verb, id, only string
	given          Settings
	effects        []SideEffect
}

func (c *randomEdit) run(r *repository) (err error) {
	var results []Result
	e := r.openOnly(c.only)
	switch c.verb {
	case "add":
		results, err = e.Add(r.Context(), []string{"z.csv"}, Options{ID: c.id})
	case "update":
		results, err = e.Update(r.Context(), c.id, c.given, Columns{})
	default:
		removal, err := e.Remove(r.Context(), c.id)
		c.effects = removal.SideEffects
		return err
	}
	if err == nil {
		c.effects = results[0].SideEffects
	}
	return err
}

func (c *randomEdit) check(t *testing.T, before, after map[layerKey]string) {
	all := maps.Clone(before)
	maps.Copy(all, after)
	for key := range all {
		renamed := key.id == c.given["id"] && before[key] == ""
		asked := (key.id == c.id || renamed) && (c.only == "" || c.only == key.environment)
		named := slices.ContainsFunc(c.effects, func(s SideEffect) bool { return s.Layer == key.id && slices.Contains(s.Environments, key.environment) })
		if !asked && !named && before[key] != after[key] {
			t.Errorf("%+v silently changes %v from %q to %q", c, key, before[key], after[key])
		}
		if c.verb == "remove" && (named || (asked && after[key] != "")) {
			t.Errorf("%+v leaves %v as %q", c, key, after[key])
		}
		was := before[key]
		if renamed {
			was = before[layerKey{key.environment, c.id}]
		}
		mayPublish := asked && (c.verb == "add" || c.given["access"] == "public")
		if !mayPublish && strings.HasPrefix(after[key], "public") && !strings.HasPrefix(was, "public") {
			t.Errorf("%+v publishes %v", c, key)
		}
	}
	if c.verb == "update" && len(before) != len(after) {
		t.Errorf("%+v changes the number of layers from %d to %d", c, len(before), len(after))
	}
}

func TestRandomEditsNameTheirSideEffects(t *testing.T) {
	outcomes := map[string]int{}
	seed.Run(t, 40, func(t *testing.T, random *rand.Rand) {
		r := tangledRepository(t, random)
		for range 6 {
			c := &randomEdit{
				verb: pick(random, "add", "update", "update", "update", "remove"),
				id:   pick(random, "a", "b", "c", "d"), only: pick(random, "", "", "production", "staging"),
			}
			if c.verb == "update" {
				c.given = pick(random,
					Settings{"id": "e"}, Settings{"id": "b"}, Settings{"path": "y.csv"}, Settings{"x": "lat", "y": "lon"}, Settings{"datasource": "c"},
					Settings{"access": pick(random, "public", "private")}, Settings{"service": pick(random, "data", "staff")}, Settings{"idColumn": "name"})
			}
			before := r.files()
			if err := c.run(r); err != nil {
				outcomes["refused"]++
				if !maps.Equal(before, r.files()) {
					t.Fatalf("%+v changes files, although it fails: %v", c, err)
				}
				continue
			}
			outcomes[c.verb]++
			outcomes["side effects"] += len(c.effects)
			c.check(t, observe(t, before), observe(t, r.files()))
		}
	})
	t.Log(outcomes)
	for _, outcome := range []string{"add", "update", "remove", "refused", "side effects"} {
		if outcomes[outcome] == 0 {
			t.Errorf("no edit had the outcome %q", outcome)
		}
	}
}
