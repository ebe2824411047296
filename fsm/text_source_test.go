package fsm

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	tableImport   = regexp.MustCompile(`^"(unicode|golang\.org/x/text/.*)"$`)
	renamedImport = regexp.MustCompile(`^"(strings|bytes|strconv|fmt)"$`) // the scan knows these by name
	tableFunction = regexp.MustCompile(`^((strings|bytes)\.(EqualFold|To(Lower|Upper|Title)(Special)?|Title|TrimSpace|Fields(Seq)?)` +
		`|strconv\.((Append)?Quote(Rune)?(ToGraphic)?|IsPrint|IsGraphic))$`)
	// tableVerb matches %q, %#v and %#U, but not %+q, which escapes everything outside ASCII.
	tableVerb    = regexp.MustCompile(`%[-#\d.*\[\]]*q|%[-+\d]*#[-+\d.*\[\]]*[vU]`)
	tablePattern = regexp.MustCompile(`\\[pP][{A-Z]|\(\?[msU]*i`)
)

// These functions may use %q, because an error reaches the state only as the message of a refusal, which try reescapes.
var errorConstructors = []string{"refuse", "bad", "fmt.Errorf", "corruptSnapshotError", "panic"}

// usesOfUnicodeTables returns the constructs in a file whose results can depend on Go's Unicode tables.
func usesOfUnicodeTables(t *testing.T, path string, source any) (uses []string) {
	t.Helper()
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	ast.PreorderStack(file, nil, func(node ast.Node, parents []ast.Node) bool {
		found := false
		inError := slices.ContainsFunc(parents, constructsError)
		switch n := node.(type) {
		case *ast.ImportSpec:
			found = tableImport.MatchString(n.Path.Value) || (n.Name != nil && renamedImport.MatchString(n.Path.Value))
		case *ast.SelectorExpr:
			found = tableFunction.MatchString(types.ExprString(n))
		case *ast.BasicLit:
			found = tablePattern.MatchString(n.Value) || (tableVerb.MatchString(n.Value) && !inError)
		case *ast.CallExpr:
			found = readsErrorText(n) && !inError && path != "apply.go" // there it is the reason for a halt
		}
		if found {
			uses = append(uses, positions.Position(node.Pos()).String())
		}
		return true
	})
	return uses
}

func constructsError(node ast.Node) bool {
	call, ok := node.(*ast.CallExpr)
	return ok && slices.Contains(errorConstructors, types.ExprString(call.Fun))
}

// readsErrorText reports whether a call turns an error into a string, which could be stored without being reescaped.
func readsErrorText(call *ast.CallExpr) bool {
	name := types.ExprString(call.Fun)
	hasError := slices.ContainsFunc(call.Args, func(arg ast.Expr) bool { return types.ExprString(arg) == "err" })
	return strings.HasSuffix(name, ".Error") || (strings.HasPrefix(name, "fmt.") && hasError && !constructsError(call))
}

func TestI11OnlyTextRulesUseUnicodeTables(t *testing.T) {
	sawHelpers := false
	err := fs.WalkDir(os.DirFS("."), ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		uses := usesOfUnicodeTables(t, path, nil)
		if path == "text.go" {
			sawHelpers = len(uses) > 0
			return nil
		}
		for _, use := range uses {
			t.Errorf("%s depends on the Unicode tables of the Go release: use text.go, or %%+q for an ASCII string", use)
		}
		return nil
	})
	if err != nil || !sawHelpers {
		t.Fatalf("the scan did not reach text.go: %v", err)
	}
}

func TestScanFindsUsesOfUnicodeTables(t *testing.T) {
	for source, want := range map[string]int{
		`import "unicode"`:                           1,
		`import "golang.org/x/text/cases"`:           1,
		`import s "strings"`:                         1,
		`import "unicode/utf8"`:                      0,
		`var _ = slices.EqualFunc(bytes.EqualFold)`:  1,
		`var _ = strings.ToUpper(strings.Fields(s))`: 2,
		`var _ = strings.FieldsFunc(s, isSpace)`:     0,
		`var _ = strconv.AppendQuote(b, s)`:          1,
		`var _ = strconv.QuoteToASCII(s)`:            0,
		`var _ = fmt.Sprintf("%.64q", s)`:            1,
		`var _ = fmt.Sprintf("%#v", s)`:              1,
		`var _ = fmt.Sprintf("%+q %v", s, s)`:        0,
		`var _ = refuse(c, r, "no "+"name %q", s)`:   0,
		`var _ = fmt.Errorf("%q: %w", s, err)`:       0,
		`var _ = fmt.Sprint(err) + refusal.Error()`:  2,
		"var _ = matcher(`\\pL`)":                    1,
		"var _ = matcher(`(?i)k`)":                   1,
		"var _ = matcher(`\\w[[:alpha:]]`)":          0,
	} {
		if got := usesOfUnicodeTables(t, "p.go", "package p\n"+source); len(got) != want {
			t.Errorf("%s: found %q, want %d", source, got, want)
		}
	}
}
