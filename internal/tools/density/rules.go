package main

import (
	"go/ast"
	"go/token"
	"go/types"
	"slices"
)

const (
	hiddenInIf     = "a statement is hidden in this if: move it to a line of its own"
	hiddenInSwitch = "a statement is hidden in this switch: move it to a line of its own"
	mixedOperators = "&& and || are mixed without parentheses: add them, or name the conditions"
	parallel       = "independent values are assigned in parallel: give each a statement of its own"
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
	case *ast.AssignStmt:
		if len(node.Rhs) > 1 && !isSwap(node) {
			return parallel
		}
	case *ast.ValueSpec:
		if len(node.Values) > 1 {
			return parallel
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

// isSwap reports whether each value of an assignment reads the target of another, as in `a, b = b, a%b`. No order of
// separate statements would have the same effect.
func isSwap(assignment *ast.AssignStmt) bool {
	if len(assignment.Lhs) != len(assignment.Rhs) {
		return false
	}
	for i, value := range assignment.Rhs {
		others := slices.Concat(assignment.Lhs[:i], assignment.Lhs[i+1:])
		if !slices.ContainsFunc(others, func(target ast.Expr) bool { return reads(value, target) }) {
			return false
		}
	}
	return true
}

// reads reports whether an expression contains target.
func reads(expression, target ast.Expr) (found bool) {
	text := types.ExprString(target)
	ast.Inspect(expression, func(node ast.Node) bool {
		if part, ok := node.(ast.Expr); ok && types.ExprString(part) == text {
			found = true
		}
		if selector, ok := node.(*ast.SelectorExpr); ok {
			// The name of a field is not the variable of that name.
			found = found || reads(selector.X, target)
			return false
		}
		return !found
	})
	return found
}

func isNamed(expression ast.Expr, name string) bool {
	identifier, ok := expression.(*ast.Ident)
	return ok && identifier.Name == name
}

func isConjunction(expression ast.Expr) bool {
	binary, ok := expression.(*ast.BinaryExpr)
	return ok && binary.Op == token.LAND
}
