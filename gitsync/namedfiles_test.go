package gitsync

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

func TestContributorsOfDataFilesElsewhere(t *testing.T) {
	for _, folder := range []string{"", "gis/"} {
		s := newSite(t)
		trees := map[string]map[string]string{"": {
			productionList: "**/*.csv old", "environments/staging/list": "rivers", "t/a.csv": "1", "t/b.csv": "1", "t/c.csv": "1", "old": "1", "new": "1",
		}}
		// commit changes the files of the first parent; an empty text deletes one.
		commit := func(author string, changes map[string]string, parents ...string) string {
			texts := maps.Clone(trees[append(parents, "")[0]])
			maps.Copy(texts, changes)
			maps.DeleteFunc(texts, func(_, text string) bool { return text == "" })
			files := below(folder, texts)
			if folder != "" { // the same names outside the configuration
				maps.Copy(files, below("", map[string]string{productionList: author, "t/a.csv": author}))
			}
			person := author + " <" + author + "@example.org>"
			sha := s.repo.Commit(gitserver.Change{Files: files, Author: person, Committer: person, Parents: parents})
			trees[sha] = texts
			return sha
		}
		deployed := commit("founder", nil)
		edit := commit("editor", map[string]string{"t/a.csv": "2"}, deployed)
		rename := commit("renamer", map[string]string{"t/b.csv": "", "t/b.txt": "1"}, deployed)
		other := commit("other", map[string]string{"t/readme": "1", "rivers": "1", "environments/staging/x.csv": "1"}, edit)
		m := s.open(s.fileURL(), func(c *Config) { c.Directory = strings.TrimSuffix(folder, "/") })
		for name, c := range map[string]struct {
			environment, commit, authors string
			relevant                     int
		}{
			"edit":                {"production", other, "editor", 1},
			"another environment": {"staging", other, "other", 2},
			"ceases to match":     {"production", rename, "renamer", 1},
			"clean merge":         {"production", commit("merger", map[string]string{"t/a.csv": "2"}, rename, edit), "editor renamer", 2},
			"merge that edits":    {"production", commit("merger", map[string]string{"t/a.csv": "2", "t/c.csv": "2"}, rename, edit), "editor merger renamer", 3},
			"merge that drops":    {"production", commit("merger", nil, rename, edit), "merger renamer", 1},
			"another file is named": {
				"production", commit("lister", map[string]string{productionList: "**/*.csv new"}, commit("deleter", map[string]string{"old": ""}, deployed)), "deleter founder lister", 3,
			},
		} {
			got := read(t, m, Request{
				Commit: c.commit, Deployed: deployed, Environment: c.environment, Selector: listSelector{},
				DeployedData: strings.ReplaceAll(trees[""]["environments/"+c.environment+"/list"], " ", "\n"),
			})
			var authors []string
			for _, person := range got.Contributions {
				if person.Role == Author {
					authors = append(authors, person.Name)
				}
			}
			slices.Sort(authors)
			sinceDeployed := slices.DeleteFunc(slices.Clone(authors), func(name string) bool { return name == "founder" }) // who added the file that is named now
			// A dropped edit is listed, although nothing of it is deployed.
			if name == "merge that drops" {
				sinceDeployed = append(sinceDeployed, "editor")
			}
			if strings.Join(authors, " ") != c.authors || got.RelevantFiles != c.relevant || len(got.Commits) != len(sinceDeployed) {
				t.Errorf("%q, %s: authors %v, %d relevant files, %d commits", folder, name, authors, got.RelevantFiles, len(got.Commits))
			}
		}
	}
}
