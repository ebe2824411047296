package test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
)

// Tests must not find a free port by listening on port 0 and closing the listener. Once the listener is closed, any other
// process can get that port, so a test that goes on to use it is flaky.
func TestNoPortIsPickedByListeningAndClosing(t *testing.T) {
	positions := token.NewFileSet()
	checked := 0
	err := filepath.WalkDir("..", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !isTestCode(path) {
			return err
		}
		file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		checked++
		for _, name := range pickedPorts(file) {
			t.Errorf("%s: %s only picks a port; reserve one with package testports, or serve until the test ends",
				positions.Position(name.Pos()), name.Name)
		}
		return nil
	})
	if err != nil || checked == 0 {
		t.Fatalf("checked %d files: %v", checked, err)
	}
}

func TestPortCheckTellsPickingFromServing(t *testing.T) {
	const (
		listen = `l, err := net.Listen("tcp", "127.0.0.1:0"); `
		serve  = `s := httptest.NewServer(handler); `
	)
	for body, want := range map[string]int{
		listen + `address := l.Addr(); l.Close()`:                          1,
		listen + `defer l.Close(); return l.Addr()`:                        1,
		listen + `held = append(held, l)`:                                  1,
		`l, err := config.Listen(ctx, "tcp", ":0"); l.Close()`:             1,
		`c, err := net.ListenPacket("udp", ":0"); c.LocalAddr()`:           1,
		serve + `s.Close(); get(s.URL)`:                                    1,
		listen + `go server.Serve(l)`:                                      0,
		listen + `defer l.Close(); go func() { l.Accept() }()`:             0,
		listen + `return &server{listener: l}`:                             0,
		`l, err := net.Listen("tcp", reserved); l.Close()`:                 0,
		serve + `defer s.Close(); get(s.URL)`:                              0,
		serve + `t.Cleanup(func() { s.Close(); db.Close() }); get(s.URL) `: 0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() { "+body+" }", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(pickedPorts(file)); got != want {
			t.Errorf("%s: %d findings, want %d", body, got, want)
		}
	}
}

// isTestCode reports whether path is a _test.go file, or a Go file under test/ or in a helper package such as authtest.
func isTestCode(path string) bool {
	path = filepath.ToSlash(path)
	inTestFolder := strings.Contains(path, "test/") && !strings.Contains(path, "/testdata/")
	return strings.HasSuffix(path, "_test.go") || (inTestFolder && strings.HasSuffix(path, ".go"))
}

// pickedPorts returns the listeners and servers that exist only to pick a free port:
//   - listeners on port 0 that never serve;
//   - httptest servers that are closed before the enclosing function returns.
//
// pickedPorts does not follow a variable into other functions.
func pickedPorts(file *ast.File) (picked []*ast.Ident) {
	for _, declaration := range file.Decls {
		for node := range ast.Preorder(declaration) {
			name, call := assignedCall(node)
			if name == nil {
				continue
			}
			neverServes := listensOnAnyPort(call) && !isServed(declaration, name)
			stopsEarly := startsHTTPTestServer(call) && isClosedEarly(declaration, name)
			if neverServes || stopsEarly {
				picked = append(picked, name)
			}
		}
	}
	return picked
}

// assignedCall takes an assignment such as `x, err := f()`, and returns its first variable (x) and its call (f()). For
// any other node it returns nil.
func assignedCall(node ast.Node) (*ast.Ident, *ast.CallExpr) {
	assignment, ok := node.(*ast.AssignStmt)
	if !ok {
		return nil, nil
	}
	call, ok := assignment.Rhs[0].(*ast.CallExpr)
	if !ok {
		return nil, nil
	}
	name, _ := assignment.Lhs[0].(*ast.Ident)
	return name, call
}

func listensOnAnyPort(call *ast.CallExpr) bool {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok || !strings.HasPrefix(method.Sel.Name, "Listen") || len(call.Args) == 0 {
		return false
	}
	address := types.ExprString(call.Args[len(call.Args)-1])
	return strings.HasSuffix(address, `:0"`) || strings.HasSuffix(address, `, "0")`)
}

func startsHTTPTestServer(call *ast.CallExpr) bool {
	function := types.ExprString(call.Fun)
	return strings.HasPrefix(function, "httptest.New") && strings.HasSuffix(function, "Server")
}

// isServed reports whether the code does anything with the listener other than read its address, append it to a slice,
// or close it.
func isServed(code ast.Node, listener *ast.Ident) (served bool) {
	ast.PreorderStack(code, nil, func(node ast.Node, parents []ast.Node) bool {
		use, ok := node.(*ast.Ident)
		if !ok || use.Name != listener.Name || use.Pos() <= listener.Pos() {
			return true
		}
		switch parent := parents[len(parents)-1].(type) {
		case *ast.SelectorExpr:
			method := parent.Sel.Name
			served = served || (method != "Addr" && method != "LocalAddr" && method != "Close")
		case *ast.CallExpr:
			served = served || types.ExprString(parent.Fun) != "append"
		case *ast.RangeStmt: // declares another variable of that name
		default:
			served = true
		}
		return true
	})
	return served
}

// isClosedEarly reports whether the block that declares the server variable also calls server.Close() directly, instead
// of deferring the call or registering it as a cleanup.
func isClosedEarly(code ast.Node, server *ast.Ident) bool {
	var statements []ast.Stmt
	for node := range ast.Preorder(code) {
		block, ok := node.(*ast.BlockStmt)
		if ok && block.Pos() < server.Pos() && server.End() < block.End() {
			statements = block.List // the innermost block comes last
		}
	}
	for _, statement := range statements {
		if call, ok := statement.(*ast.ExprStmt); ok && types.ExprString(call.X) == server.Name+".Close()" {
			return true
		}
	}
	return false
}
