//go:build unix

package names

import (
	"encoding/json"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// publicPackages returns the packages that the module in dir offers to other programs.
func publicPackages(t *testing.T, dir string) []*types.Package {
	t.Helper()
	var paths []string
	for path := range strings.FieldsSeq(goOutput(t, dir, "list", "-f", `{{if ne .Name "main"}}{{.ImportPath}}{{end}}`, "./...")) {
		if isPublic(path) {
			paths = append(paths, path)
		}
	}
	exportFiles := map[string]string{}
	listing := goOutput(t, dir, append([]string{"list", "-trimpath", "-export", "-deps", "-json=ImportPath,Export"}, paths...)...)
	for decoder := json.NewDecoder(strings.NewReader(listing)); decoder.More(); {
		var listed struct{ ImportPath, Export string }
		if err := decoder.Decode(&listed); err != nil {
			t.Fatal(err)
		}
		exportFiles[listed.ImportPath] = listed.Export
	}
	loader := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(exportFiles[path])
	})
	var packages []*types.Package
	for _, path := range paths {
		loaded, err := loader.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		packages = append(packages, loaded)
	}
	return packages
}

// isPublic reports whether a package of the module has a compatibility promise. Test tools and deployment files have none.
func isPublic(path string) bool {
	top, _, _ := strings.Cut(strings.TrimPrefix(path, module+"/"), "/")
	return top != "test" && top != "deploy" && !isInternal(path)
}

func isInternal(path string) bool {
	return slices.Contains(strings.Split(path, "/"), "internal")
}

func goCommand(t *testing.T, dir string, args ...string) *exec.Cmd {
	command := exec.CommandContext(t.Context(), "go", args...)
	command.Dir = dir
	command.Env = append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0")
	return command
}

func goOutput(t *testing.T, dir string, args ...string) string {
	t.Helper()
	command := goCommand(t, dir, args...)
	var stderr strings.Builder
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, stderr.String())
	}
	return string(out)
}
