package parser

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"github.com/honua-io/honua-gitops/internal/model"
)

var update = flag.Bool("update", false, "write the golden files anew")

// Each archive holds the files of a repository; its last section lists every problem that is found in them. There is a
// folder for each dialect. The results in the strict dialect must never change.
func TestProblemsGolden(t *testing.T) {
	for folder, dialect := range map[string]model.Dialect{"problems": model.Dialect(1), "lenient": model.Dialect(2)} {
		paths, err := filepath.Glob("testdata/" + folder + "/*.txtar")
		if err != nil || len(paths) == 0 {
			t.Fatalf("no golden files: %v", err)
		}
		for _, path := range paths {
			t.Run(folder+"/"+filepath.Base(path), func(t *testing.T) { checkGolden(t, path, dialect) })
		}
	}
}

func checkGolden(t *testing.T, path string, dialect model.Dialect) {
	archive, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	files, want := split(archive)
	parsed := ParseIn(dialect, "production", files)
	m := parsed.Model
	problems := parsed.Problems
	if (m == nil) != model.HasErrors(problems) {
		t.Errorf("model is nil: %v, has errors: %v", m == nil, model.HasErrors(problems))
	}
	got := listing(problems)
	if strings.Contains(got, "hunter2") {
		t.Errorf("a problem shows a connection string:\n%s", got)
	}
	if *update {
		archive.Files = append(archive.Files[:len(files)], txtar.File{Name: "problems", Data: []byte(got)})
		if err := os.WriteFile(path, txtar.Format(archive), 0o600); err != nil {
			t.Fatal(err)
		}
		return
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("problems (-want +got):\n%s", diff)
	}
}

func split(archive *txtar.Archive) (files []File, problems string) {
	for _, file := range archive.Files {
		if file.Name == "problems" {
			return files, string(file.Data)
		}
		files = append(files, File{Path: file.Name, Content: file.Data})
	}
	return files, ""
}

func listing(problems []model.Problem) string {
	var text strings.Builder
	for _, problem := range problems {
		text.WriteString(problem.Severity.String() + " " + problem.Code + " " + problem.Error() + "\n")
	}
	return text.String()
}
