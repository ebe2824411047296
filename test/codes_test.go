package test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// codes finds the codes that the program can show. In its source, they are texts that a variable, a field or a parameter gets
// whose name says that it is a code.
type codes struct {
	// constants has the value of each constant by its name, and results has the values of the type Status: what the check of a
	// signature can find.
	constants map[string]string
	results   []string
	// parameters has the position of the parameter that is a code, by the name of the function.
	parameters map[string]int
	// found has the file that names each code.
	found map[string]string
}

// signatures is a package that names no codes itself: others make them from its results.
const signatures = "gitsync/internal/signature"

// codesOf returns the codes in packages. A package has to come after those whose constants and functions it uses.
func codesOf(t *testing.T, folders ...string) map[string]string {
	t.Helper()
	c := codes{constants: map[string]string{}, parameters: map[string]int{}, found: map[string]string{}}
	for _, folder := range folders {
		names, err := filepath.Glob(filepath.Join("..", folder, "*.go"))
		if err != nil || len(names) == 0 {
			t.Fatal(folder, names, err)
		}
		files := map[string]*ast.File{}
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			files[name], err = parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			ast.Inspect(files[name], c.declaration)
		}
		before := len(c.found)
		for name, file := range files {
			ast.Inspect(file, func(n ast.Node) bool { return c.use(name, n) })
		}
		if len(c.found) == before && folder != signatures {
			t.Errorf("%s has no codes any more: this test does not know how it names them", folder)
		}
	}
	return c.found
}

// isCode reports whether a parameter, a variable, a field or a type with this name has a code.
func isCode(name string) bool {
	return slices.Contains([]string{"code", "Code", "ReasonCode", "Failure", "Class"}, name)
}

// constantCode matches the names of constants that are codes, and have no type that says so.
var constantCode = regexp.MustCompile(`^Reason[A-Z]`)

// declaration notes constants, and functions that take a code.
func (c *codes) declaration(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.ValueSpec:
		for i, name := range n.Names {
			if i < len(n.Values) {
				c.constants[name.Name] = strings.Join(c.texts(n.Values[i]), "")
				if nameOf(n.Type) == "Status" && name.Name != "Good" { // which refuses nothing
					c.results = append(c.results, c.constants[name.Name])
				}
			}
		}
	case *ast.FuncDecl:
		c.function(n.Name.Name, n.Type)
	case *ast.AssignStmt:
		if literal, is := n.Rhs[0].(*ast.FuncLit); is {
			c.function(nameOf(n.Lhs[0]), literal.Type)
		}
	}
	return true
}

func (c *codes) function(name string, function *ast.FuncType) {
	position := 0
	for _, field := range function.Params.List {
		for _, parameter := range field.Names {
			// The state machine calls the code of a refusal its reason.
			if isCode(parameter.Name) || ((name == "refuse" || name == "deny") && parameter.Name == "reason") {
				c.parameters[name] = position
			}
			position++
		}
	}
}

// use notes the texts that become codes.
func (c *codes) use(file string, n ast.Node) bool {
	switch n := n.(type) {
	case *ast.CallExpr:
		if position, takes := c.parameters[nameOf(n.Fun)]; takes && position < len(n.Args) {
			c.note(file, n.Args[position])
		}
	case *ast.AssignStmt:
		for i, to := range n.Lhs {
			if isCode(nameOf(to)) && len(n.Lhs) == len(n.Rhs) {
				c.note(file, n.Rhs[i])
			}
		}
	case *ast.ValueSpec:
		if isCode(nameOf(n.Type)) || constantCode.MatchString(n.Names[0].Name) {
			c.note(file, n.Values...)
		}
	case *ast.KeyValueExpr:
		name := nameOf(n.Key)
		if isCode(name) || name == "reason" {
			c.note(file, n.Value)
		}
	case *ast.CompositeLit:
		if nameOf(n.Type) == "Refusal" {
			for _, element := range n.Elts {
				if field, is := element.(*ast.KeyValueExpr); is && nameOf(field.Key) == "Reason" {
					c.note(file, field.Value)
				}
			}
		}
		// In this type, the code is the first field.
		if len(n.Elts) > 0 && nameOf(n.Type) == "failure" {
			c.note(file, n.Elts[0])
		}
	case *ast.FuncDecl:
		if results := n.Type.Results; results != nil && len(results.List[0].Names) > 0 && isCode(results.List[0].Names[0].Name) {
			ast.Inspect(n, func(inner ast.Node) bool {
				if end, is := inner.(*ast.ReturnStmt); is && len(end.Results) > 0 {
					c.note(file, end.Results[0])
				}
				return true
			})
		}
	}
	return true
}

var codeText = regexp.MustCompile(`^[a-z]+([_-][a-z]+)*$`)

func (c *codes) note(file string, values ...ast.Expr) {
	for _, value := range values {
		for _, text := range c.texts(value) {
			if codeText.MatchString(text) {
				c.found[text] = file
			}
		}
	}
}

// texts returns the texts that an expression can have, as far as its source shows them.
func (c *codes) texts(value ast.Expr) []string {
	switch value := value.(type) {
	case *ast.BasicLit:
		if text, err := strconv.Unquote(value.Value); err == nil {
			return []string{text}
		}
	case *ast.Ident, *ast.SelectorExpr:
		if text := c.constants[nameOf(value)]; text != "" {
			return []string{text}
		}
	case *ast.BinaryExpr:
		if beginning := strings.Join(c.texts(value.X), ""); beginning == "signature_" {
			var texts []string
			for _, result := range c.results {
				texts = append(texts, beginning+result)
			}
			return texts
		}
	case *ast.CallExpr: // a conversion, or a choice such as cmp.Or
		var texts []string
		for _, argument := range value.Args {
			texts = append(texts, c.texts(argument)...)
		}
		return texts
	}
	return nil
}

// nameOf returns the last part of a name, such as Reason for d.Reason.
func nameOf(value ast.Expr) string {
	switch value := value.(type) {
	case *ast.Ident:
		return value.Name
	case *ast.SelectorExpr:
		return value.Sel.Name
	}
	return ""
}

var (
	codeLists  = regexp.MustCompile("(?m)^- `[^:]*:")
	quotedCode = regexp.MustCompile("`([a-z]+(?:[_-][a-z]+)*)`")
)

// internalCodes appear only in the log of a leader that retries a decision, so the guide does not list them.
const internalCodes = `
	bad_action bad_chunk bad_denials bad_key bad_part bad_record bad_session bundle_digest bundle_too_large
	bundle_unreadable chunk_out_of_order format_in_force initialised key_exists no_cluster_id no_majority no_record
	not_due not_initialised not_needed not_staged part_out_of_order part_unreadable settings_known stale_base
	stale_delivery stale_epoch stale_head stale_incarnation stale_operation stale_participants stale_sequence stale_term
	time_right too_many_sessions capture_outdated capture_waits no_capture no_comparison other_version`

// The manual explains every code that the program can show, and no others. Those of `honua status` and /health/ready
// have a generated page.
func TestEveryCodeIsExplained(t *testing.T) {
	guide := source(t, "../docs/reference/codes.md")
	found := codesOf(t, signatures, "fsm", "gitsync/internal/failure", "reconciler/leader", "api/admin")
	for _, code := range slices.Sorted(maps.Keys(found)) {
		if !strings.Contains(guide, "`"+code+"`") && !slices.Contains(strings.Fields(internalCodes), code) {
			t.Errorf("docs/reference/codes.md says nothing about %s (%s)", code, found[code])
		}
	}
	for _, list := range codeLists.FindAllString(guide, -1) {
		for _, code := range quotedCode.FindAllStringSubmatch(list, -1) {
			if found[code[1]] == "" {
				t.Errorf("docs/reference/codes.md explains %s, which the program does not have", code[1])
			}
		}
	}
}
