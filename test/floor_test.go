package test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// A cluster runs only in format.Floor or later, so a feature at or below it is always enabled. Only fsm checks for such features,
// because it replays stored logs.
func TestNoFormatCheckAtOrBelowTheFloorOutsideFSM(t *testing.T) {
	features := featuresAtOrBelowTheFloor(t)
	if !features["DataOutsideLog"] {
		t.Fatalf("the features were not found: %v", features)
	}
	files := sourceFiles(t, ".go")
	for _, path := range slices.Sorted(maps.Keys(files)) {
		if strings.HasPrefix(path, "fsm/") || strings.HasSuffix(path, "_test.go") {
			continue
		}
		for _, use := range usesOfFormats(t, path, files[path]) {
			if features[use.name] {
				t.Errorf("%s:%d: format.%s is always enabled: delete the check, and the code for earlier formats", path, use.line, use.name)
			}
		}
	}
}

func TestUsesOfFormatsAreFoundUnderAnyImportName(t *testing.T) {
	const program = `package p
import formats "` + module + `fsm/format"
// formats.Tags is only a comment.
var enabled = other.Tags > formats.Gates`
	want := []formatUse{{name: "Gates", line: 4}}
	if got := usesOfFormats(t, "p.go", program); !slices.Equal(got, want) {
		t.Errorf("found %v, want %v", got, want)
	}
}

// featuresAtOrBelowTheFloor returns the names of features of such formats.
func featuresAtOrBelowTheFloor(t *testing.T) map[string]bool {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "../fsm/format/format.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	features := map[string]bool{}
	for node := range ast.Preorder(file) {
		constant, ok := node.(*ast.ValueSpec)
		if !ok {
			continue
		}
		name := constant.Names[0].Name
		if name == "Floor" || name == "Newest" {
			continue
		}
		number, err := strconv.Atoi(types.ExprString(constant.Values[0]))
		if err != nil {
			t.Fatalf("format.%s must be a number: %v", name, err)
		}
		features[name] = number <= format.Floor
	}
	return features
}

// formatUse is a reference to a constant of the package format.
type formatUse struct {
	name string
	line int
}

func usesOfFormats(t *testing.T, path, content string) (uses []formatUse) {
	t.Helper()
	const importPath = `"` + module + `fsm/format"`
	if !strings.Contains(content, importPath) {
		return nil
	}
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, content, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	local := "format"
	for _, spec := range file.Imports {
		if spec.Path.Value == importPath && spec.Name != nil {
			local = spec.Name.Name
		}
	}
	for node := range ast.Preorder(file) {
		if selector, ok := node.(*ast.SelectorExpr); ok && types.ExprString(selector.X) == local {
			uses = append(uses, formatUse{name: selector.Sel.Name, line: positions.Position(selector.Pos()).Line})
		}
	}
	return uses
}
