package fsm_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

func parseSource(t *testing.T, path string) *ast.File {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// The compiler accepts any string literal as a Code.
func TestRefusalsUseDeclaredCodes(t *testing.T) {
	paths, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	calls := 0
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		for node := range ast.Preorder(parseSource(t, path)) {
			call, ok := node.(*ast.CallExpr)
			if !ok {
				continue
			}
			if name, ok := call.Fun.(*ast.Ident); !ok || name.Name != "refuse" {
				continue
			}
			calls++
			if literal, ok := call.Args[1].(*ast.BasicLit); ok {
				t.Errorf("%s: declare the code %s in apply_codes.go", path, literal.Value)
			}
		}
	}
	if calls == 0 {
		t.Error("no call of refuse was found")
	}
}

func TestCodesAreDocumentedAndNamedAfterTheirValues(t *testing.T) {
	codes := 0
	for node := range ast.Preorder(parseSource(t, "apply_codes.go")) {
		constant, ok := node.(*ast.ValueSpec)
		if !ok {
			continue
		}
		codes++
		name := constant.Names[0].Name
		value, err := strconv.Unquote(constant.Values[0].(*ast.BasicLit).Value)
		if err != nil || !strings.EqualFold(name, "Code"+strings.ReplaceAll(value, "_", "")) {
			t.Errorf("%s has the value %q", name, value)
		}
		if !strings.HasPrefix(constant.Doc.Text(), name+" means ") {
			t.Errorf("the comment of %s does not say what it means", name)
		}
	}
	if codes == 0 {
		t.Error("no code was found")
	}
}
