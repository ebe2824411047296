package incidents

import (
	"log/slog"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// Each commit has an author of its own, who edits a file or reverts it to what is served. The four-eyes rule bars those whose
// file differs in the end. This needs a real repository, because the rule reads its history.
func TestFourEyesRuleBarsOnlyAuthorsOfNetChanges(t *testing.T) {
	t.Parallel()
	repo := gitserver.NewRepo(t, filepath.Join(t.TempDir(), "config.git"))
	mirror := must(gitsync.Open(gitsync.Config{
		URL: "file://" + repo.Dir, Branch: branch, MirrorDir: filepath.Join(t.TempDir(), "mirror"), Logger: slog.New(slog.DiscardHandler),
	}))
	t.Cleanup(mirror.Close)
	const original = "served"
	files := map[string]string{"environments/production/a.json": original, "environments/common/b.json": original}
	paths := slices.Sorted(maps.Keys(files))
	served := repo.Commit(gitserver.Change{Files: gitserver.Texts(files)})

	source := rand.New(rand.NewPCG(0, seed.Get(t)))
	authors := map[string][]string{}
	var steps []string
	for number := range 10 {
		author := "editor" + strconv.Itoa(number)
		path := paths[source.IntN(len(paths))]
		if files[path] != original && source.IntN(3) > 0 {
			files[path] = original
		} else {
			files[path] = author
		}
		authors[path] = append(authors[path], author)
		steps = append(steps, filepath.Base(path)+"="+files[path])
		head := repo.Commit(gitserver.Change{Files: gitserver.Texts(files), Author: author + " <" + author + "@example.com>"})

		var barred, want []string
		for _, c := range must(mirror.Read(t.Context(), gitsync.Request{Environment: production, Commit: head, Deployed: served})).Contributions {
			if c.Role == gitsync.Author {
				barred = append(barred, c.Name)
			}
		}
		for path, content := range files {
			if content != original {
				want = append(want, authors[path]...)
			}
		}
		slices.Sort(barred)
		slices.Sort(want)
		if !slices.Equal(barred, want) {
			t.Fatalf("%s: the rule bars %q, want %q", steps, barred, want)
		}
	}
}
