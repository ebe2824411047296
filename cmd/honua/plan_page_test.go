package main

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// homesConfiguration returns an environment whose layers read homes.csv, or with the data source exact its exact positions.
func homesConfiguration(layers, homes string) map[string]string {
	return map[string]string{
		"homes.csv": "name,status,phone,lon,lat,a,b\n" + homes,
		"environments/development/datasources.json": `{"datasources": [{"id": "homes", "type": "CSV", "path": "/homes.csv"},
			{"id": "exact", "type": "CSV", "path": "/homes.csv", "x": "a", "y": "b"}]}`,
		"environments/development/metadata.json": `{"services": [{"id": "s", "title": "S", "layers": [` + layers + `]}]}`,
	}
}

func TestPlanPageHasNoPrivateRowOrColumn(t *testing.T) {
	t.Parallel()
	const (
		oldHomes = "Elm,open,tel-1,8.1,47.1,8.7771,47\nRefuge,secret,tel-2,8.7772,47.2,8,47\nAsh,open,tel-3,8.3,47.3,8,47\n" +
			"Refuge gone,secret,tel-4,8.7774,47.4,8,47\n"
		newHomes = "Elmwood,open,tel-5,8.1,47.1,8.7771,47\nRefuge 2,secret,tel-2,8.7772,47.2,8,47\nAsh,open,tel-3,8.3,47.3,8,47\n" +
			"Refuge new,secret,tel-6,8.7776,47.6,8,47\n"
		filter  = `, "filter": "status = 'open'"`
		names   = `, "properties": [{"name": "name", "type": "string"}]`
		private = `, "access": "private"`
	)
	layer := func(id, keys string) string {
		return `{"id": "` + id + `", "title": "T", "datasource": "homes"` + keys + `}`
	}
	extract := layer("homes", filter+names)
	// Each case also runs backwards.
	for name, test := range map[string]struct {
		before, after, homes string
		mapped               bool
	}{
		"a public extract":         {extract, extract, newHomes, true},
		"beside a private layer":   {extract + "," + layer("all", private), extract + "," + layer("all", private), newHomes, true},
		"a new private layer":      {"", layer("homes", private), newHomes, false},
		"access changes":           {layer("homes", private), layer("homes", ""), newHomes, false},
		"access and id change":     {layer("homes", private), layer("houses", ""), newHomes, false},
		"the filter changes":       {extract, layer("homes", names), newHomes, true},
		"the filter and id change": {extract, layer("houses", names), newHomes, true},
		"the filter names a row":   {extract, layer("homes", names+`, "filter": "name NOT LIKE 'Refuge%'"`), newHomes, true},
		"the columns change":       {extract, layer("homes", filter), newHomes, true},
		"the id column changes":    {extract, layer("homes", filter+names+`, "idColumn": "name"`), newHomes, true},
		"other coordinates":        {extract, strings.Replace(extract, `source": "homes"`, `source": "exact"`, 1), newHomes, false},
		"a row changes its status": {extract, extract, strings.Replace(newHomes, "2,secret", "2,open", 1), true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			repo := commitAll(t, homesConfiguration(test.before, oldHomes), homesConfiguration(test.after, test.homes))
			for _, flags := range [][]string{{"--from", "HEAD~1"}, {"--from", "HEAD", "--to", "HEAD~1", "-e", "development"}} {
				got := honua(t, append([]string{"plan", repo, "-o", "html", "--exit-code"}, flags...)...)
				if got.code != 2 || strings.Contains(got.out, `"Elm`) != test.mapped {
					t.Errorf("%v: exit code %d; the public row should be shown: %t; %s", flags, got.code, test.mapped, got.err)
				}
				if leak := regexp.MustCompile(`(Refuge|tel-\d|8\.777).{20}`).FindString(got.out); leak != "" {
					t.Errorf("%v: the page has %s", flags, leak)
				}
			}
		})
	}
}

// commitAll returns a new repository with one commit for each version.
func commitAll(t *testing.T, versions ...map[string]string) string {
	t.Helper()
	repo := t.TempDir()
	git := func(args ...string) {
		t.Helper()
		options := []string{"-C", repo, "-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=false"}
		if out, err := exec.CommandContext(t.Context(), "git", append(options, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	git("init", "-q")
	for _, files := range versions {
		writeFiles(t, repo, files)
		git("add", "-A")
		git("commit", "-qm", "Edit")
	}
	return repo
}

func TestPlanPageListsNoHiddenColumn(t *testing.T) {
	t.Parallel()
	const layer = `{"id": "homes", "title": "T", "datasource": "homes", `
	const names = `"properties": [{"name": "name", "type": "string"}]}`
	const private = `"access": "private", "properties": [{"name": "phone", "type": "string"}]}`
	for _, layers := range [][2]string{{layer + names, layer + names}, {layer + private, layer + private}, {"", layer + private}} {
		next := homesConfiguration(layers[1], "Oak,open,tel-2,8.1,47.1,8,47\n")
		next["homes.csv"] = strings.Replace(next["homes.csv"], "status", "diagnosis", 1)
		repo := commitAll(t, homesConfiguration(layers[0], "Elm,open,tel-1,8.1,47.1,8,47\n"), next)
		got := honua(t, "plan", repo, "--from", "HEAD~1", "-o", "html")
		data := regexp.MustCompile(`id="review">.*`).FindString(got.out)
		if !strings.Contains(data, `"id":"homes"`) || strings.Contains(data, "phone") || strings.Contains(data, "diagnosis") {
			t.Errorf("%s %s", data, got.err)
		}
	}
}
