package console

import (
	"io/fs"
	"path"
	"strings"
	"testing"
)

// The browser asks for all modules at once, not for each when another one imports it. app.js is in the page itself, and page.js
// belongs to the pages of the layers.
func TestAllModulesArePreloaded(t *testing.T) {
	page, err := static.ReadFile("static/index.html")
	if err != nil {
		t.Fatal(err)
	}
	err = fs.WalkDir(static, "static", func(name string, _ fs.DirEntry, err error) error {
		if path.Ext(name) == ".js" && name != "static/app.js" && name != "static/page.js" &&
			!strings.Contains(string(page), `<link rel="modulepreload" href="/ui/`+name+`">`) {
			t.Errorf("%s is not preloaded", name)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}
