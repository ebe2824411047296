package test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

// A type assertion fails silently once a method of the implementation is renamed. So each of our interfaces that the
// product asserts needs a declaration "var _ I = …", or must be the type of a Config's field.
func TestAssertedInterfacesHaveCompileTimeChecks(t *testing.T) {
	positions := token.NewFileSet()
	found := interfaceUses{declared: map[string]bool{}, checked: map[string]bool{}, asserted: map[token.Pos]string{}}
	err := filepath.WalkDir("..", func(name string, _ fs.DirEntry, err error) error {
		relative := strings.TrimPrefix(filepath.ToSlash(name), "../")
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasPrefix(relative, "test/") {
			return err
		}
		file, err := parser.ParseFile(positions, name, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err == nil && !ast.IsGenerated(file) {
			found.add(relative, file)
		}
		return err
	})
	if err != nil || len(found.asserted) == 0 {
		t.Fatalf("found %d assertions: %v", len(found.asserted), err)
	}
	for position, name := range found.asserted {
		at := positions.Position(position)
		ofRuntime := strings.HasSuffix(filepath.ToSlash(at.Filename), "internal/dataset/index/index.go") // a memory fault
		if (name == anonymousInterface && !ofRuntime) || (found.declared[name] && !found.checked[name]) {
			t.Errorf("%s: %s has no compile-time check; see CONTRIBUTING.md", at, name)
		}
	}
}

const anonymousInterface = "an anonymous interface"

// interfaceUses identifies types by their folder and name, such as "api/ogc.Reader".
type interfaceUses struct {
	declared, checked map[string]bool
	asserted          map[token.Pos]string
}

func (u interfaceUses) add(name string, file *ast.File) {
	folders := map[string]string{}
	for _, spec := range file.Imports {
		folder := strings.TrimPrefix(strings.Trim(spec.Path.Value, `"`), module)
		folders[path.Base(folder)] = folder
		if spec.Name != nil {
			folders[spec.Name.Name] = folder
		}
	}
	qualify := func(expr ast.Expr) string {
		switch expr := expr.(type) {
		case *ast.InterfaceType:
			return anonymousInterface
		case *ast.Ident:
			return path.Dir(name) + "." + expr.Name
		case *ast.SelectorExpr:
			return folders[types.ExprString(expr.X)] + "." + expr.Sel.Name
		}
		return ""
	}
	isProduct := !strings.HasSuffix(name, "_test.go")
	for node := range ast.Preorder(file) {
		for _, expr := range checkedTypes(node) {
			u.checked[qualify(expr)] = true
		}
		if !isProduct {
			continue
		}
		if spec, ok := node.(*ast.TypeSpec); ok && qualify(spec.Type) == anonymousInterface {
			u.declared[qualify(spec.Name)] = true
		}
		for _, expr := range assertedTypes(node) {
			u.asserted[expr.Pos()] = qualify(expr)
		}
	}
}

// checkedTypes returns the type of a blank variable, or the types of a Config's fields.
func checkedTypes(node ast.Node) (found []ast.Expr) {
	switch node := node.(type) {
	case *ast.ValueSpec:
		if node.Names[0].Name == "_" && len(node.Values) > 0 {
			found = append(found, node.Type)
		}
	case *ast.TypeSpec:
		if config, ok := node.Type.(*ast.StructType); ok && node.Name.Name == "Config" {
			for _, field := range config.Fields.List {
				found = append(found, field.Type)
			}
		}
	}
	return found
}

// assertedTypes returns the type of an assertion, or the cases of a switch.
func assertedTypes(node ast.Node) []ast.Expr {
	switch node := node.(type) {
	case *ast.TypeAssertExpr:
		if node.Type != nil { // it is nil in the header of a type switch
			return []ast.Expr{node.Type}
		}
	case *ast.CaseClause:
		return node.List
	}
	return nil
}
