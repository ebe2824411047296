package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// kind says what happens to a removed check.
type kind string

const (
	never   kind = "Never"   // the condition is never true
	holds   kind = "Holds"   // the condition is always true
	first   kind = "First"   // the loop ends after its first item
	dropped kind = "Dropped" // the assignment is not made
	unset   kind = "Unset"   // the field of a literal keeps its zero value
)

// check is one place of the source that can be removed.
type check struct {
	number int
	kind   kind
	file   string // relative to the module
	line   int
	// function and condition find the check again after other lines of the file have changed.
	function  string
	condition string
}

func (c check) String() string {
	what := map[kind]string{never: "never true", holds: "always true", first: "only the first item", dropped: "dropped", unset: "not set"}[c.kind]
	return fmt.Sprintf("%s:%d: %s: %s: %s", c.file, c.line, c.function, what, c.condition)
}

// key identifies a check in the list of accepted ones.
func (c check) key() string { return c.file + ":" + c.function + ": " + c.condition }

// edit inserts text at an offset of a file.
type edit struct {
	at   int
	text string
	// ends is true for a closing parenthesis, which comes before what begins at the same offset.
	ends bool
}

// finder collects the checks of one package, and the edits that make them removable.
type finder struct {
	fset *token.FileSet
	// refusing are the functions of the package that make errors of their own, by name.
	refusing map[string]bool
	// sources has the content of each file by its absolute path.
	sources map[string][]byte
	checks  []check

	path     string
	function string
	// asked is the call whose error a condition is about.
	asked   string
	results *ast.FieldList
	edits   []edit
	// removable are the operands that have their edits already.
	removable map[ast.Expr]bool
	imports   map[string]bool // the names of the packages that the file imports
}

// find returns the package's checks, and its changed files by their absolute path.
func find(p pkg) ([]check, map[string][]byte, error) {
	f := &finder{fset: token.NewFileSet(), refusing: map[string]bool{}, sources: map[string][]byte{}, removable: map[ast.Expr]bool{}}
	files := map[string]*ast.File{}
	for _, name := range p.GoFiles {
		path := filepath.Join(p.Dir, name)
		source, err := os.ReadFile(path)
		if err != nil {
			return nil, nil, err
		}
		file, err := parser.ParseFile(f.fset, path, source, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, nil, err
		}
		if !ast.IsGenerated(file) {
			files[path] = file
			f.sources[path] = source
		}
	}
	for changed := true; changed; {
		changed = false
		for _, file := range files {
			changed = f.learn(file) || changed
		}
	}
	overlay := map[string][]byte{}
	for _, name := range p.GoFiles {
		path := filepath.Join(p.Dir, name)
		if files[path] == nil {
			continue
		}
		f.path = p.relative(name)
		f.edits = nil
		f.imports = importedNames(files[path])
		for _, d := range files[path].Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Body != nil {
				f.function = fn.Name.Name
				f.body(fn.Type, fn.Body)
			}
		}
		if len(f.edits) > 0 {
			overlay[path] = apply(f.sources[path], f.edits)
		}
	}
	return f.checks, overlay, nil
}

// learn adds the functions of a file that refuse something, and reports whether there were new ones.
func (f *finder) learn(file *ast.File) bool {
	found := false
	for _, d := range file.Decls {
		fn, ok := d.(*ast.FuncDecl)
		if !ok || fn.Body == nil || f.refusing[fn.Name.Name] || lastResult(fn.Type.Results) != "error" {
			continue
		}
		ast.Inspect(fn.Body, func(n ast.Node) bool {
			if r, ok := n.(*ast.ReturnStmt); ok && len(r.Results) > 0 && f.makesError(r.Results[len(r.Results)-1]) {
				found = true
				f.refusing[fn.Name.Name] = true
			}
			return !f.refusing[fn.Name.Name]
		})
	}
	return found
}

// makesError reports whether an expression is an error that begins here, not one of a function outside the package.
func (f *finder) makesError(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.CallExpr:
		name := called(e)
		return f.refusing[name] || name == "New" || (name == "Errorf" && !strings.Contains(f.text(e), "%w"))
	case *ast.Ident:
		return strings.HasPrefix(e.Name, "Err") || (strings.HasPrefix(e.Name, "err") && len(e.Name) > 3)
	case *ast.UnaryExpr, *ast.CompositeLit:
		return true
	}
	return false
}

func called(call *ast.CallExpr) string {
	switch fn := call.Fun.(type) {
	case *ast.Ident:
		return fn.Name
	case *ast.SelectorExpr:
		return fn.Sel.Name
	}
	return ""
}

// body visits a function, and those that are declared in it.
func (f *finder) body(signature *ast.FuncType, body *ast.BlockStmt) {
	before := f.results
	f.results = signature.Results
	defer func() { f.results = before }()
	ast.Inspect(body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			f.body(n.Type, n.Body)
			return false
		case *ast.IfStmt:
			if n.Else == nil && f.refuses(n.Cond, n.Init, n.Body.List) {
				f.asked = ""
				if assign, ok := n.Init.(*ast.AssignStmt); ok {
					f.asked = f.text(assign.Rhs[0])
				}
				f.operands(n.Cond, token.LOR, never)
				f.asked = ""
			}
		case *ast.SwitchStmt:
			if n.Tag == nil {
				f.cases(n)
			}
		case *ast.GenDecl:
			return n.Tok != token.CONST
		case *ast.BinaryExpr:
			if k, ok := map[token.Token]kind{token.LAND: holds, token.LOR: never}[n.Op]; ok {
				f.operands(n, n.Op, k)
			}
		case *ast.KeyValueExpr:
			f.field(n)
		case *ast.BlockStmt:
			f.statements(n.List)
		case *ast.CaseClause:
			f.statements(n.Body)
		case *ast.CommClause:
			f.statements(n.Body)
		}
		return true
	})
}

func (f *finder) statements(block []ast.Stmt) {
	f.loops(block)
	f.assignments(block)
}

func (f *finder) cases(s *ast.SwitchStmt) {
	for _, c := range s.Body.List {
		clause := c.(*ast.CaseClause)
		for _, condition := range clause.List {
			if f.refuses(condition, nil, clause.Body) {
				f.operands(condition, token.LOR, never)
			}
		}
	}
}

// loops finds the loops of a block that check what they range over.
func (f *finder) loops(block []ast.Stmt) {
	for _, s := range block {
		begin := s.Pos()
		if label, ok := s.(*ast.LabeledStmt); ok {
			s = label.Stmt
		}
		loop, ok := s.(*ast.RangeStmt)
		if !ok || !f.checksItems(loop.Body) {
			continue
		}
		c := f.add(first, loop.Pos(), "range "+f.text(loop.X))
		counter := fmt.Sprintf("mutantItems%d", c.number)
		f.insert(begin, counter+" := 0; ", false)
		f.insert(loop.Body.Lbrace+1, fmt.Sprintf("if %s++; mutantFirst(%d, %s > 1) { break }; ", counter, c.number, counter), false)
	}
}

func (f *finder) checksItems(body *ast.BlockStmt) bool {
	found := false
	ast.Inspect(body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			return false
		case *ast.IfStmt:
			if last, ok := last(n.Body.List).(*ast.ReturnStmt); ok && len(last.Results) > 0 && f.refuses(n.Cond, n.Init, n.Body.List) {
				found = true
			}
		}
		return !found
	})
	return found
}

func last(block []ast.Stmt) ast.Stmt {
	if len(block) == 0 {
		return nil
	}
	return block[len(block)-1]
}

// refuses reports whether a condition guards a refusal, or hides something.
func (f *finder) refuses(condition ast.Expr, init ast.Stmt, body []ast.Stmt) bool {
	if strings.Contains(f.text(condition), "err != nil") {
		return f.ownCheck(init)
	}
	switch last := last(body).(type) {
	case *ast.BranchStmt:
		return last.Tok == token.CONTINUE
	case *ast.ReturnStmt:
		if len(last.Results) == 0 {
			return len(body) > 1
		}
		value := f.text(last.Results[len(last.Results)-1])
		switch lastResult(f.results) {
		case "error":
			return value != "nil"
		case "bool":
			return value == "false"
		default:
			return (value == "nil" || value == `""`) && asks(condition)
		}
	}
	return false
}

// ownCheck reports whether "if err := check(…); err != nil" calls a function of the package that refuses something. Other
// errors, such as those of a disk, are no checks.
func (f *finder) ownCheck(init ast.Stmt) bool {
	assign, ok := init.(*ast.AssignStmt)
	if !ok || len(assign.Lhs) != 1 || len(assign.Rhs) != 1 {
		return false
	}
	call, ok := assign.Rhs[0].(*ast.CallExpr)
	return ok && f.refusing[called(call)]
}

// asks reports whether a condition calls a function other than len.
func asks(condition ast.Expr) bool {
	found := false
	ast.Inspect(condition, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && called(call) != "len" {
			found = true
		}
		return !found
	})
	return found
}

func lastResult(results *ast.FieldList) string {
	if results == nil || len(results.List) == 0 {
		return ""
	}
	if name, ok := results.List[len(results.List)-1].Type.(*ast.Ident); ok {
		return name.Name
	}
	return "other"
}

// operands makes each operand of a chain of || or && removable by itself.
func (f *finder) operands(e ast.Expr, operator token.Token, k kind) {
	if chain, ok := e.(*ast.BinaryExpr); ok && chain.Op == operator {
		f.operands(chain.X, operator, k)
		f.operands(chain.Y, operator, k)
		return
	}
	if f.removable[e] {
		return
	}
	f.removable[e] = true
	condition := f.text(e)
	if condition == "err != nil" && f.asked != "" {
		condition = f.asked + " != nil"
	}
	c := f.add(k, e.Pos(), condition)
	f.insert(e.Pos(), fmt.Sprintf("mutant%s(%d, ", k, c.number), false)
	f.insert(e.End(), ")", true)
}

func (f *finder) add(k kind, at token.Pos, condition string) check {
	c := check{
		number: len(f.checks) + 1, kind: k, file: f.path, line: f.fset.Position(at).Line,
		function: f.function, condition: strings.Join(strings.Fields(condition), " "),
	}
	f.checks = append(f.checks, c)
	return c
}

func (f *finder) insert(at token.Pos, text string, ends bool) {
	f.edits = append(f.edits, edit{f.fset.Position(at).Offset, text, ends})
}

func (f *finder) text(n ast.Node) string {
	from := f.fset.Position(n.Pos())
	to := f.fset.Position(n.End())
	return string(f.sources[from.Filename][from.Offset:to.Offset])
}

func apply(source []byte, edits []edit) []byte {
	slices.SortStableFunc(edits, func(a, b edit) int {
		if a.at != b.at {
			return a.at - b.at
		}
		switch {
		case a.ends == b.ends:
			return 0
		case a.ends:
			return -1
		default:
			return 1
		}
	})
	var out []byte
	done := 0
	for _, e := range edits {
		out = append(append(out, source[done:e.at]...), e.text...)
		done = e.at
	}
	return append(out, source[done:]...)
}
