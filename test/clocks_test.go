package test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// clockReadersFile lists the places that may read the machine's clock.
const clockReadersFile = "testdata/clock_readers.txt"

const unlistedReader = `%s reads the machine's clock, which may be wrong (I38).
If the reading is compared with a replicated time, or is stored in the state or shown to users, take it from the cluster clock instead:
the field ClusterTime of the package's Config, or srv.clock.Now in package server.
If it only measures a duration, such as a timeout or a rate limit, add this line under the fitting comment in test/%s:

%s

If it calls the method Now of an fsm.State, put "state" into the variable's name, or list it under "Not a clock".`

// I38: a new reading of the machine's clock needs a decision, in each package that knows replicated times.
func TestOnlyListedPlacesReadTheMachinesClock(t *testing.T) {
	listed := listedClockReaders(t)
	used := map[string]bool{}
	readers := findClockReaders(t)
	for _, place := range slices.Sorted(maps.Keys(readers)) {
		i := slices.IndexFunc(listed, func(line string) bool {
			return line == place || (strings.HasSuffix(line, "/") && strings.HasPrefix(place, line))
		})
		if i < 0 {
			t.Errorf(unlistedReader, readers[place], clockReadersFile, place)
			continue
		}
		used[listed[i]] = true
	}
	for _, line := range listed {
		if !used[line] {
			t.Errorf("%q does not read the machine's clock any more: delete its line from test/%s", line, clockReadersFile)
		}
	}
}

func listedClockReaders(t *testing.T) (listed []string) {
	content, err := os.ReadFile(clockReadersFile)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(content)) {
		if line := strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "#") {
			listed = append(listed, line)
		}
	}
	return listed
}

// findClockReaders returns the position of a reading for each place, such as "api/web Health.Stale". It leaves out the
// packages that import neither the state machine nor the API's messages, and so know no replicated times.
func findClockReaders(t *testing.T) map[string]token.Position {
	positions := token.NewFileSet()
	readers := map[string]token.Position{}
	knowsState := map[string]bool{}
	err := filepath.WalkDir("..", func(name string, _ fs.DirEntry, err error) error {
		relative := strings.TrimPrefix(filepath.ToSlash(name), "../")
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || strings.HasPrefix(relative, "test/") {
			return err
		}
		file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		folder := filepath.ToSlash(filepath.Dir(relative)) + "/"
		knowsState[folder] = knowsState[folder] || slices.ContainsFunc(file.Imports, importsState)
		for _, declaration := range file.Decls {
			ast.Inspect(declaration, func(n ast.Node) bool {
				if readsMachinesClock(n) {
					readers[folder+" "+declarationName(declaration)] = positions.Position(n.Pos())
				}
				return true
			})
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	maps.DeleteFunc(readers, func(place string, _ token.Position) bool { return !knowsState[strings.Fields(place)[0]] })
	return readers
}

func importsState(spec *ast.ImportSpec) bool {
	imported := strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), module)
	return imported == "fsm" || strings.HasPrefix(imported, "proto/")
}

// readsMachinesClock recognises the functions of the libraries, and calls of a Config's field Now.
func readsMachinesClock(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.SelectorExpr:
		return slices.Contains([]string{"time.Now", "time.Since", "time.Until", "timestamppb.Now"}, types.ExprString(n))
	case *ast.CallExpr:
		called := strings.ToLower(types.ExprString(n.Fun))
		return strings.HasSuffix(types.ExprString(n.Fun), ".Now") && !strings.Contains(called, "state") && !strings.Contains(called, "clock")
	}
	return false
}

func declarationName(declaration ast.Decl) string {
	function, ok := declaration.(*ast.FuncDecl)
	switch {
	case !ok:
		return "var"
	case function.Recv == nil:
		return function.Name.Name
	}
	return strings.TrimPrefix(types.ExprString(function.Recv.List[0].Type), "*") + "." + function.Name.Name
}
