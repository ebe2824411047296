package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"path"
	"strings"
)

// assignments makes each assignment of a block removable, except declarations and those that only discard a result.
func (f *finder) assignments(block []ast.Stmt) {
	for _, s := range block {
		assign, ok := s.(*ast.AssignStmt)
		if !ok || assign.Tok == token.DEFINE || f.text(assign.Lhs[0]) == "_" {
			continue
		}
		c := f.add(dropped, s.Pos(), firstLine(f.text(s)))
		f.insert(s.Pos(), fmt.Sprintf("if mutantNever(%d, true) { ", c.number), false)
		f.insert(s.End(), " }", false)
	}
}

// field makes a field of a literal removable if its value comes from a call or from another field. Other values may be
// untyped constants, whose zero value cannot be written without knowing the field's type.
func (f *finder) field(pair *ast.KeyValueExpr) {
	if _, named := pair.Key.(*ast.Ident); !named {
		return
	}
	switch value := pair.Value.(type) {
	case *ast.CallExpr:
	case *ast.SelectorExpr:
		if f.imports[f.text(value.X)] {
			return
		}
	default:
		return
	}
	c := f.add(unset, pair.Pos(), firstLine(f.text(pair)))
	f.insert(pair.Value.Pos(), fmt.Sprintf("mutantUnset(%d, ", c.number), false)
	f.insert(pair.Value.End(), ")", true)
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

func importedNames(file *ast.File) map[string]bool {
	names := map[string]bool{}
	for _, spec := range file.Imports {
		folder, name := path.Split(strings.Trim(spec.Path.Value, `"`))
		switch {
		case spec.Name != nil:
			name = spec.Name.Name
		case strings.TrimRight(name, "0123456789") == "v":
			name = path.Base(folder)
		}
		names[name] = true
	}
	return names
}
