package main

import (
	"go/ast"
	"go/token"
)

const (
	hiddenInIf     = "a statement is hidden in this if: move it to a line of its own"
	hiddenInSwitch = "a statement is hidden in this switch: move it to a line of its own"
	mixedOperators = "&& and || are mixed without parentheses: add them, or name the conditions"
)

// problem returns the message of the rule that a node breaks, or "".
func problem(node ast.Node) string {
	switch node := node.(type) {
	case *ast.IfStmt:
		if node.Init != nil && !isIdiomatic(node.Init) {
			return hiddenInIf
		}
	case *ast.SwitchStmt:
		if node.Init != nil {
			return hiddenInSwitch
		}
	case *ast.TypeSwitchStmt:
		if node.Init != nil {
			return hiddenInSwitch
		}
	case *ast.BinaryExpr:
		if node.Op == token.LOR && (isConjunction(node.X) || isConjunction(node.Y)) {
			return mixedOperators
		}
	}
	return ""
}

// isIdiomatic reports whether a statement may precede the condition of an if. It either declares variables for that if,
// as in `if v, ok := m[k]; ok`, or assigns nothing but err.
func isIdiomatic(statement ast.Stmt) bool {
	assignment, ok := statement.(*ast.AssignStmt)
	if !ok {
		return false
	}
	if assignment.Tok == token.DEFINE {
		return true
	}
	last := len(assignment.Lhs) - 1
	for _, target := range assignment.Lhs[:last] {
		if !isNamed(target, "_") {
			return false
		}
	}
	return isNamed(assignment.Lhs[last], "err")
}

func isNamed(expression ast.Expr, name string) bool {
	identifier, ok := expression.(*ast.Ident)
	return ok && identifier.Name == name
}

func isConjunction(expression ast.Expr) bool {
	binary, ok := expression.(*ast.BinaryExpr)
	return ok && binary.Op == token.LAND
}
