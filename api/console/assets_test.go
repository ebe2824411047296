package console

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The browser asks for all modules at once, not for each when another one imports it. app.js is in the page itself, and two
// others belong to the pages of the layers. standalone.js is only written to files.
func TestAllModulesArePreloaded(t *testing.T) {
	page, err := static.ReadFile("static/index.html")
	if err != nil {
		t.Fatal(err)
	}
	exempt := []string{"static/app.js", "static/page.js", "static/portal.js", "static/standalone.js"}
	err = fs.WalkDir(static, "static", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".js" && !slices.Contains(exempt, name) &&
			!strings.Contains(string(page), `<link rel="modulepreload" href="/ui/`+name+`">`) {
			t.Errorf("%s is not preloaded", name)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

func TestImportsFormNoCircle(t *testing.T) {
	imports := regexp.MustCompile(`(?m)(?:^import|\bfrom) '(\.[^']+)'`)
	done := map[string]bool{}
	var visit func(name string, importers []string)
	visit = func(name string, importers []string) {
		if at := slices.Index(importers, name); at >= 0 {
			t.Errorf("a circle: %s", strings.Join(importers[at:], ", "))
		}
		if done[name] {
			return
		}
		done[name] = true
		source, err := static.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range imports.FindAllSubmatch(source, -1) {
			visit(path.Join(path.Dir(name), string(match[1])), append(slices.Clip(importers), name))
		}
	}
	visit("static/app.js", nil)
	visit("static/page.js", nil)
	visit("static/standalone.js", nil)
	err := fs.WalkDir(static, "static", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".js" && !done[name] {
			t.Errorf("no page imports %s", name)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
