package health

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPlaceholdersAreFilledInTheOrderOfTheirFirstUse(t *testing.T) {
	c := Condition{Code: "a_b", HTTPCode: "a-b", Message: "$count files in $directory", Remedy: "empty $directory: $how"}
	want := Finding{Code: "a_b", HTTPCode: "a-b", Message: "3 files in /$HOME", Remedy: "empty /$HOME: rm"}
	if got := c.With(3, "/$HOME", "rm"); got != want {
		t.Errorf("got %#v, want %#v", got, want)
	}
}

// inspect visits the syntax tree of a Go file.
func inspect(t *testing.T, path string, visit func(ast.Node)) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	for node := range ast.Preorder(file) {
		visit(node)
	}
}

// lastName returns the identifier in which an expression ends, or "".
func lastName(expression ast.Expr) string {
	switch e := expression.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	}
	return ""
}

// A condition that shares a released code with another one refers to that one's field.
func TestEachCodeIsDeclaredOnce(t *testing.T) {
	declared := map[string]bool{}
	inspect(t, "conditions.go", func(node ast.Node) {
		field, ok := node.(*ast.KeyValueExpr)
		if !ok || !strings.HasSuffix(lastName(field.Key), "Code") {
			return
		}
		if literal, ok := field.Value.(*ast.BasicLit); ok {
			code := lastName(field.Key) + " " + literal.Value
			if declared[code] {
				t.Errorf("%s is declared twice", code)
			}
			declared[code] = true
		}
	})
	if len(declared) == 0 {
		t.Error("found no codes")
	}
}

// placeholders returns the names of the placeholders in each variable and constant of the table.
func placeholders(t *testing.T) map[string]map[string]bool {
	t.Helper()
	values := map[string]ast.Expr{}
	inspect(t, "conditions.go", func(node ast.Node) {
		if spec, ok := node.(*ast.ValueSpec); ok {
			values[spec.Names[0].Name] = spec.Values[0]
		}
	})
	found := map[string]map[string]bool{}
	for name, value := range values {
		found[name] = map[string]bool{}
		for node := range ast.Preorder(value) {
			if constant, ok := node.(*ast.Ident); ok {
				node = values[constant.Name]
			}
			if literal, ok := node.(*ast.BasicLit); ok {
				os.Expand(literal.Value, func(placeholder string) string {
					found[name][placeholder] = true
					return ""
				})
			}
		}
	}
	return found
}

// The compiler cannot count the arguments of With, and some conditions are too rare to have a test of their own.
func TestCallersPassOneValueForEachPlaceholder(t *testing.T) {
	conditions := placeholders(t)
	calls := 0
	err := filepath.WalkDir("../..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" {
			return err
		}
		source, err := os.ReadFile(path)
		if err != nil || !bytes.Contains(source, []byte(".With(")) {
			return err
		}
		inspect(t, path, func(node ast.Node) {
			call, ok := node.(*ast.CallExpr)
			if !ok {
				return
			}
			method, ok := call.Fun.(*ast.SelectorExpr)
			if !ok || method.Sel.Name != "With" {
				return
			}
			name := lastName(method.X)
			if want, isCondition := conditions[name]; isCondition {
				calls++
				if len(call.Args) != len(want) {
					t.Errorf("%s passes %d values to %s, which needs %d", path, len(call.Args), name, len(want))
				}
			}
		})
		return nil
	})
	if err != nil || calls == 0 {
		t.Errorf("found %d calls: %v", calls, err)
	}
}
