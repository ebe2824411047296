package health

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// Each group of variables in conditions.go is a section of the page, and each variable a row.
func TestReferenceOfStatusCodes(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "conditions.go", nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	source := declarations{}
	for node := range ast.Preorder(file) {
		if spec, ok := node.(*ast.ValueSpec); ok {
			source[spec.Names[0].Name] = spec.Values[0]
		}
	}
	var page strings.Builder
	for _, declaration := range file.Decls {
		group, ok := declaration.(*ast.GenDecl)
		if !ok || group.Tok != token.VAR {
			continue
		}
		var rows [][]string
		for _, spec := range group.Specs {
			rows = append(rows, source.row(t, spec.(*ast.ValueSpec)))
		}
		heading, _, _ := strings.Cut(group.Doc.Text(), ".")
		page.WriteString("\n## " + heading + "\n\n")
		page.WriteString(pages.Table([]string{"code", "HTTP code", "meaning", "remedy"}, rows))
	}
	pages.CheckGenerated(t, "docs/reference/status.md", "status codes", page.String())
}

// declarations has the value of each variable and constant of conditions.go. Go cannot list them at run time.
type declarations map[string]ast.Expr

var ownWords = regexp.MustCompile(`(^|\s)[A-Za-z]`)

// row describes a condition by its message, unless it has a comment of the form "NAME means that …".
func (d declarations) row(t *testing.T, spec *ast.ValueSpec) []string {
	t.Helper()
	name := spec.Names[0].Name
	meaning := d.field(name, "Message")
	if _, explanation, found := strings.Cut(spec.Doc.Text(), name+" means that "); found {
		meaning = strings.TrimSuffix(strings.TrimSpace(explanation), ".")
	}
	if !ownWords.MatchString(meaning) {
		t.Errorf("the message of %s explains nothing: add the comment %q", name, name+" means that …")
	}
	remedy := d.field(name, "Remedy")
	if !ownWords.MatchString(remedy) {
		remedy = ""
	}
	code := pages.Codes(strings.Fields(d.field(name, "Code"))...)
	if d.field(name, "Informational") == "true" {
		code += " (information)"
	}
	httpCode := pages.Codes(strings.Fields(d.field(name, "HTTPCode"))...)
	return []string{cmp.Or(code, "–"), cmp.Or(httpCode, "–"), withPlaceholders(meaning), withPlaceholders(remedy)}
}

func withPlaceholders(text string) string { return pages.Prose(os.Expand(text, strings.ToUpper)) }

// field returns the value of a condition's field, or "" if it is not set.
func (d declarations) field(condition, name string) string {
	fields := d[condition].(*ast.CompositeLit).Elts
	i := slices.IndexFunc(fields, func(field ast.Expr) bool { return lastName(field.(*ast.KeyValueExpr).Key) == name })
	if i < 0 {
		return ""
	}
	return d.evaluate(fields[i].(*ast.KeyValueExpr).Value)
}

func (d declarations) evaluate(expression ast.Expr) string {
	switch e := expression.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(e.Value) // the compiler has accepted it
		return text
	case *ast.BinaryExpr:
		return d.evaluate(e.X) + d.evaluate(e.Y)
	case *ast.SelectorExpr:
		return d.field(lastName(e.X), e.Sel.Name)
	}
	name := expression.(*ast.Ident).Name
	if constant, declared := d[name]; declared {
		return d.evaluate(constant)
	}
	return name // true or false
}
